import type { Timers } from "./timers.ts";

/** The result of `work`, or null if it takes longer than `millis`. The work itself continues. */
export function within<T>(timers: Timers, millis: number, work: Promise<T>): Promise<T | null> {
  const { promise: late, resolve } = Promise.withResolvers<null>();
  const cancel = timers.after(millis, () => resolve(null));
  return Promise.race([work, late]).finally(cancel);
}
