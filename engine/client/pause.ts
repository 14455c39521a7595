import { firstOf, whenAborted } from "../lib/first-of.ts";
import { backoffMillis } from "../lib/time/backoff.ts";

const BASE_MILLIS = 50;
const MAX_MILLIS = 1_000;

/**
 * Backoff between rounds over all addresses, with full jitter so that clients do not retry in step.
 */
export const roundPause = (round: number): number =>
  backoffMillis({
    attempt: round,
    baseMillis: BASE_MILLIS,
    maxMillis: MAX_MILLIS,
    fraction: Math.random(),
  });

/** Resolves after `millis`, or when `signal` aborts. */
export const pause = (millis: number, signal: AbortSignal | null): Promise<void> =>
  firstOf(whenAborted(signal), (finish) => {
    const timer = setTimeout(finish, millis);
    return () => clearTimeout(timer);
  });
