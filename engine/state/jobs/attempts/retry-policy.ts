import type { AttemptId } from "../../../model/ids.ts";
import type { RetryPolicy } from "../../../model/job-spec.ts";
import { fractionOf } from "../../hash/record-hash.ts";

/** How many attempts a job may lose to node failures and agent faults before it fails. */
export const LOSSES_MAX = 3;

const DECLINE_BASE_MILLIS = 1_000;
const DECLINE_MAX_MILLIS = 60_000;

/** The maximum extra delay, as a fraction, so that jobs that failed together retry apart. */
const JITTER = 0.1;

/** `failures` counts this one. */
export function mayRetry(policy: RetryPolicy, failures: number, exitCode: number | null): boolean {
  if (failures > policy.count) return false;
  if (exitCode === null) return policy.onExit.length === 0;
  if (policy.notOnExit.includes(exitCode)) return false;
  return policy.onExit.length === 0 || policy.onExit.includes(exitCode);
}

/** The jitter is drawn from the attempt's id: every replica must arrive at the same time. */
export function retryDelayMillis(
  policy: RetryPolicy,
  failures: number,
  attempt: AttemptId,
): number {
  const backoff = policy.backoffMillis * 2 ** (failures - 1);
  return Math.floor(
    Math.min(policy.maxBackoffMillis, backoff * (1 + JITTER * fractionOf(attempt))),
  );
}

/**
 * The first decline has no delay. Declines are not charged to the job, so only this delay keeps a
 * node that declines everything from filling the log.
 */
export const declineDelayMillis = (declinesInARow: number): number =>
  declinesInARow <= 1
    ? 0
    : Math.min(DECLINE_MAX_MILLIS, DECLINE_BASE_MILLIS * 2 ** (declinesInARow - 2));
