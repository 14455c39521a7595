import { crc32c } from "../../lib/bytes/crc32c.ts";
import { type NlError, nlError } from "../error-code.ts";

/** Identifies the first bytes of a streamed input. */
export type InputChecksum = { readonly bytes: number; readonly crc: number };

/** What a task received. It is not whole if the task ended before its input did. */
type ReceivedInput = InputChecksum & { readonly isWhole: boolean };

export const NO_INPUT: InputChecksum = { bytes: 0, crc: 0 };

export const extendChecksum = ({ bytes, crc }: InputChecksum, data: Uint8Array): InputChecksum => ({
  bytes: bytes + data.length,
  crc: crc32c(crc, data),
});

export const formatReceived = ({ bytes, crc, isWhole }: ReceivedInput): string =>
  `${bytes}:${crc}:${isWhole ? "whole" : "part"}`;

export function parseReceived(text: string): ReceivedInput | null {
  const [, bytes, crc, extent] = /^(\d+):(\d+):(whole|part)$/.exec(text) ?? [];
  if (extent === undefined) return null;
  return { bytes: Number(bytes), crc: Number(crc), isWhole: extent === "whole" };
}

/**
 * How much of another input must be read to compare it; the rest may never end. One more byte
 * reveals an input that is longer than a whole one.
 */
export const bytesToCompare = ({ bytes, isWhole }: ReceivedInput): number =>
  isWhole ? bytes + 1 : bytes;

export const isSameInput = (one: InputChecksum, other: InputChecksum): boolean =>
  one.bytes === other.bytes && one.crc === other.crc;

export function otherInputError(jobId: string): NlError {
  const message = `job ${jobId} already exists with different standard input`;
  return nlError("job_conflict", message, "use a different id or idempotency key");
}
