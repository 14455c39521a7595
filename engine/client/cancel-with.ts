import { whenAborted } from "../lib/first-of.ts";

/**
 * Cancels a call when the signal aborts, or at once if it aborted while connecting. Returns a
 * function that removes the listener.
 */
export const cancelWith = (signal: AbortSignal, call: { cancel(): void }): (() => void) =>
  whenAborted(signal)(() => call.cancel());
