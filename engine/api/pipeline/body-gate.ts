import { type NlError, nlError } from "../../model/error-code.ts";

/** A handler holds several copies of its body. */
const MEMORY_SHARE = 1 / 16;
/** The limits on open requests bound smaller bodies. */
const SMALL_BYTES_MAX = 16 * 1024;
/** No handler holds more: it streams a larger body, or rejects it. */
const HELD_BYTES_MAX = 4 * 1024 ** 2;

export const TOO_MANY_BODIES: NlError = {
  ...nlError(
    "overloaded",
    "the server is receiving too many large requests for its memory",
    "nothing was changed; try again later",
    1_000,
  ),
  isBrief: true,
};

export const isSmallBody = (sizeBytes: number): boolean => sizeBytes <= SMALL_BYTES_MAX;

/** Limits the request bodies that are handled at once. A request that waited would need buffers too. */
export class BodyGate {
  #freeBytes: number;

  constructor(memoryBytes: number) {
    this.#freeBytes = Math.max(MEMORY_SHARE * memoryBytes, 2 * HELD_BYTES_MAX);
  }

  /** Null if the body does not fit. Otherwise, call the result once when the request has ended. */
  enter(sizeBytes: number): (() => void) | null {
    const bytes = isSmallBody(sizeBytes) ? 0 : Math.min(sizeBytes, HELD_BYTES_MAX);
    // An upload can last for hours, so a body leaves as much for smaller ones as it takes.
    if (2 * bytes > this.#freeBytes) return null;
    this.#freeBytes -= bytes;
    return () => {
      this.#freeBytes += bytes;
    };
  }
}
