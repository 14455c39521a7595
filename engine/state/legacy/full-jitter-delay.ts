import { backoffMillis } from "../../lib/time/backoff.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { RetryPolicy } from "../../model/job-spec.ts";
import { fractionOf } from "../snapshot/record-hash.ts";

/** Below feature level 4: a time from zero to the backoff. */
export const fullJitterDelayMillis = (
  policy: RetryPolicy,
  failures: number,
  attempt: AttemptId,
): number =>
  backoffMillis({
    attempt: failures - 1,
    baseMillis: policy.backoffMillis,
    maxMillis: policy.maxBackoffMillis,
    fraction: fractionOf(attempt),
  });
