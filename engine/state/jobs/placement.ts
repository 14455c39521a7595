import { DRIVERS, type DriverChoice } from "../../model/job-spec.ts";
import { VARINT, varintAt } from "./spec-wire-fields.ts";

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

/** Numbers of the fields of the message `JobSpec`. */
const FIELDS = {
  image: 3,
  driver: 4,
  cpuMillis: 6,
  memoryBytes: 7,
  tmpBytes: 22,
  user: 19,
  network: 21,
  volumes: 29,
  devices: 32,
  gpus: 33,
  require: 34,
  prefer: 35,
  placement: 36,
} as const;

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
      case FIELDS.image:
        if (value.value > 0) driver = "docker";
        break;
      case FIELDS.driver:
        if (driver === "auto") driver = driverAt(bytes, value);
        break;
      case FIELDS.cpuMillis:
        cpuMillis = value.value;
        break;
      case FIELDS.memoryBytes:
      case FIELDS.tmpBytes:
        memoryBytes += value.value;
        break;
      case FIELDS.user:
      case FIELDS.network:
      case FIELDS.volumes:
      case FIELDS.devices:
      case FIELDS.gpus:
      case FIELDS.require:
      case FIELDS.prefer:
      case FIELDS.placement:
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
