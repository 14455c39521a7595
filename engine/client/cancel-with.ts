/**
 * Cancels a call when the signal aborts, or at once if it aborted while connecting. Returns a
 * function that removes the listener.
 */
export function cancelWith(signal: AbortSignal, call: { cancel(): void }): () => void {
  const cancel = (): void => call.cancel();
  signal.addEventListener("abort", cancel, { once: true });
  if (signal.aborted) cancel();
  return () => signal.removeEventListener("abort", cancel);
}
