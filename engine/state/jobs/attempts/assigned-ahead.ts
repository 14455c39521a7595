import type { JobSpec } from "../../../model/job-spec.ts";
import type { RunFacts } from "../../../model/jobs/run-facts.ts";
import type { Attempt, Job } from "../../cluster-state.ts";
import { specOf } from "../spec-of.ts";
import { isFinished } from "./attempt-lifecycle.ts";

/** Limits on queued attempts: for each slot that they wait for, and on one node. */
export const QUEUED_PER_SLOT_MAX = 16;
export const QUEUED_PER_NODE_MAX = 256;

/** After a longer run, the wait for the next assignment is too small a part to be worth saving. */
const SHORT_RUN_MILLIS = 500;

/**
 * Whether a job may wait on a node for a slot (ADR-0035). A queued attempt starts without a further
 * decision of the leader, and counts as lost if its node is lost, so neither may harm the job.
 */
export const mayAssignAhead = (spec: JobSpec): boolean =>
  !spec.once &&
  !spec.oversubscribe &&
  spec.onLost === "rerun" &&
  spec.lostAfterMillis === 0 &&
  spec.concurrency === null &&
  spec.gpus === "" &&
  spec.reserve.length === 0 &&
  // An element may get more memory until it starts.
  !spec.resources.memoryMaxBytes &&
  spec.pendingTimeoutMillis === 0 &&
  // Queued elements would start after the failure that is to stop the array.
  spec.array?.maxFailures === undefined &&
  spec.array?.allNodes !== true;

/**
 * Equal for jobs that can take over each other's slot, because they reserve the same resources and
 * count against the same limits. Null if this attempt neither waits for a slot nor passes one on.
 * Only first attempts do, so a job is recalled at most once.
 */
export function slotKeyOf(job: Job, attemptNumber: number): string | null {
  if (attemptNumber !== 1) return null;
  const spec = specOf(job.spec);
  if (!mayAssignAhead(spec)) return null;
  const { cpuMillis, memoryBytes } = job.spec.demandOf(job.principal);
  const limits = `${job.links?.array ?? ""} ${job.principal} ${job.spec.project}`;
  return `${cpuMillis} ${memoryBytes} ${spec.priority} ${limits}`;
}

/** Whether the attempt holds no slot in the log. Its node may have started it by now. */
export const isQueued = (attempt: Attempt): boolean =>
  attempt.ahead === "queued" && !isFinished(attempt);

export const isShortRun = ({
  startedAt,
  finishedAt,
}: Pick<RunFacts, "startedAt" | "finishedAt">): boolean =>
  startedAt !== null && finishedAt !== null && finishedAt - startedAt < SHORT_RUN_MILLIS;
