import type { JobId } from "../../model/ids.ts";
import type { RunCause } from "../../model/jobs/run-cause.ts";
import type { Applying } from "../../state/applying.ts";
import type { SpecRecord } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { type Anchor, isBefore, queueKey, queuePriority } from "../../state/store/pending-queue.ts";
import type { StateStore } from "../../state/store/state-store.ts";
import type { Schedule } from "./schedule.ts";

type Run = {
  readonly definition: Schedule;
  readonly cause: RunCause;
  readonly anchorId?: string | undefined;
};

/**
 * The position behind which a run is queued, if it may use the job that the leader chose (ADR-0126).
 *
 * Invariants: a schedule has at most one unfinished run with an anchor, and its runs keep their
 * order. An anchor never moves a job back. It is a copy, so its job may start or be deleted.
 *
 * Example: A runs, and B and C wait. A due run gets the anchor B, so the order is B, the run, C.
 * The next run gets the anchor C only if the first has finished. Otherwise it is queued last.
 */
export function anchorOfRun(state: StateStore, run: Run): Anchor | undefined {
  const { definition, cause, anchorId } = run;
  if (anchorId === undefined) return undefined;
  if (cause !== "time" && cause !== "needs") return undefined;
  if (state.scheduledJobs(definition).unfinished.size > 0) return undefined;
  const job = state.jobs.get(anchorId as JobId);
  return job && { submittedAt: job.submittedAt, queueKey: job.queueKey };
}

/** The anchor of the starting run, if a new job with this spec takes it. */
export function anchorOfJob({ run, state, at }: Applying, spec: SpecRecord): Anchor | undefined {
  if (run?.anchor === undefined) return undefined;
  const { anchor, runId } = run;
  const { array, concurrency, priority } = specOf(spec);
  if (array !== null || priority < queuePriority(anchor)) return undefined;
  const own = { submittedAt: at, queueKey: queueKey(priority, 0) };
  if (priority > queuePriority(anchor) && isBefore(own, anchor)) return undefined;
  // The jobs of one concurrency key run in the order of their submission.
  const rivals = concurrency === null ? [] : state.relations.blockedWith(concurrency.key);
  return rivals.every(({ scheduled }) => scheduled?.runId === runId) ? anchor : undefined;
}
