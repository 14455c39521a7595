import { DRIVERS, type DriverChoice } from "../../model/job-spec.ts";
import { SPEC_FIELD, VARINT, varintAt } from "./spec-wire-fields.ts";

/** What placing a job needs of its spec. */
export type Placement = {
  readonly cpuMillis: number;
  /** With the room that was asked for in /tmp, which is memory beside that of the processes. */
  readonly memoryBytes: number;
  /** An image asks for Docker. */
  readonly driver: DriverChoice;
  /** Nothing else in it concerns placement; else it must be decoded. */
  readonly isPlain: boolean;
};

/** Read as `priorityOf` reads, for the same reasons. */
export function placementOf(bytes: Uint8Array): Placement {
  let cpuMillis = 0;
  let memoryBytes = 0;
  let driver: DriverChoice = "auto";
  let isPlain = true;
  for (let position = 0; position < bytes.length; ) {
    const tag = varintAt(bytes, position);
    const value = varintAt(bytes, tag.end);
    switch (tag.value >>> 3) {
      case SPEC_FIELD.image:
        if (value.value > 0) driver = "docker";
        break;
      case SPEC_FIELD.driver:
        if (driver === "auto") driver = driverAt(bytes, value);
        break;
      case SPEC_FIELD.cpuMillis:
        cpuMillis = value.value;
        break;
      case SPEC_FIELD.memoryBytes:
      case SPEC_FIELD.tmpBytes:
        memoryBytes += value.value;
        break;
      case SPEC_FIELD.user:
      case SPEC_FIELD.network:
      case SPEC_FIELD.volumes:
      case SPEC_FIELD.devices:
      case SPEC_FIELD.gpus:
      case SPEC_FIELD.require:
      case SPEC_FIELD.prefer:
      case SPEC_FIELD.placement:
        isPlain = false;
        break;
    }
    position = (tag.value & 7) === VARINT ? value.end : value.end + value.value;
  }
  return { cpuMillis, memoryBytes, driver, isPlain };
}

const driverAt = (
  bytes: Uint8Array,
  { value: length, end: start }: { readonly value: number; readonly end: number },
): DriverChoice =>
  DRIVERS.find((word) => word.length === length && isWordAt(bytes, start, word)) ?? "auto";

function isWordAt(bytes: Uint8Array, start: number, word: string): boolean {
  for (let i = 0; i < word.length; i++) {
    if (bytes[start + i] !== word.charCodeAt(i)) return false;
  }
  return true;
}
