import { DRIVERS, type DriverChoice } from "../../model/job-spec.ts";
import { SPEC_FIELD } from "./spec-field-numbers.ts";
import { isWordAt, VARINT, varintAt } from "./spec-wire-fields.ts";

/** The fields of a spec that the scheduler needs. */
export type Placement = {
  readonly cpuMillis: number;
  /** Includes the requested sizes of /tmp and /dev/shm, which are backed by memory. */
  readonly memoryBytes: number;
  /** A spec with an image requires Docker. */
  readonly driver: DriverChoice;
  /** True if no other field affects placement; otherwise the spec must be decoded. */
  readonly isPlain: boolean;
};

/** Scans the bytes in place, for the same reasons as `numberIn`. */
export function placementOf(bytes: Uint8Array): Placement {
  let cpuMillis = 0;
  let memoryBytes = 0;
  let driver: DriverChoice = "auto";
  let isPlain = true;
  for (let position = 0; position < bytes.length;) {
    const tag = varintAt(bytes, position);
    const value = varintAt(bytes, tag.end);
    switch (tag.value >>> 3) {
      case SPEC_FIELD.image:
        if (value.value > 0) driver = "docker";
        break;
      case SPEC_FIELD.driver:
        if (driver === "auto")
          driver = DRIVERS.find((word) => isWordAt(bytes, value, word)) ?? "auto";
        break;
      case SPEC_FIELD.cpuMillis:
        cpuMillis = value.value;
        break;
      case SPEC_FIELD.memoryBytes:
      case SPEC_FIELD.tmpBytes:
      case SPEC_FIELD.shmBytes:
        memoryBytes += value.value;
        break;
      case SPEC_FIELD.user:
      case SPEC_FIELD.network:
      case SPEC_FIELD.volumes:
      case SPEC_FIELD.devices:
      case SPEC_FIELD.gpus:
      case SPEC_FIELD.reserve:
      case SPEC_FIELD.require:
      case SPEC_FIELD.prefer:
      case SPEC_FIELD.placement:
      case SPEC_FIELD.here:
        isPlain = false;
        break;
    }
    position = (tag.value & 7) === VARINT ? value.end : value.end + value.value;
  }
  return { cpuMillis, memoryBytes, driver, isPlain };
}
