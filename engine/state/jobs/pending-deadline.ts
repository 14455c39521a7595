import type { UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import { isParked } from "../store/pending-queue.ts";
import type { StoredJob } from "../store/state-store.ts";
import { NEVER_RUN } from "./attempts/never-run.ts";

/** When the job's `pending_timeout` expires. Null if it has none, or is not waiting for a node. */
export function pendingDeadline(job: StoredJob): UnixMillis | null {
  const { pendingTimeoutMillis } = job.spec;
  if (pendingTimeoutMillis === 0 || job.state !== "pending" || isParked(job)) return null;
  return ((job.run?.notBefore ?? job.submittedAt) + pendingTimeoutMillis) as UnixMillis;
}

/**
 * Records in `notBefore` when a job with a `pending_timeout` begins to wait for a node, so that
 * dependencies, holds, backoff and earlier attempts do not count.
 */
export function withWaitStart({ state, at }: Applying, job: StoredJob): StoredJob {
  if (pendingDeadline(job) === null) return job;
  const before = state.jobs.get(job.id);
  if (before !== undefined && pendingDeadline(before) !== null) return job;
  const run = job.run ?? NEVER_RUN;
  return { ...job, run: { ...run, notBefore: Math.max(run.notBefore ?? 0, at) as UnixMillis } };
}
