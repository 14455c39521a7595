/** Stops waiting for a call that cannot be aborted itself. A late result is ignored. */
export function unlessAborted<T>(signal: AbortSignal, answer: Promise<T>): Promise<T> {
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  const giveUp = (): void => reject(signal.reason);
  if (signal.aborted) giveUp();
  signal.addEventListener("abort", giveUp, { once: true });
  return Promise.race([answer, aborted]).finally(() => {
    signal.removeEventListener("abort", giveUp);
  });
}
