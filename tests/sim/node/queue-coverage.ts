import type { Attempt, ClusterView } from "../../../engine/state/cluster-state.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import type { Coverage } from "../coverage.ts";

/** Counts what happens to an attempt that was assigned ahead, when it has changed its state. */
export function countAhead(coverage: Coverage, attempt: Attempt, view: ClusterView): void {
  const { ahead, state, startedAt, end } = attempt;
  if (ahead === "") return;
  if (state === "assigned") countAssigned(coverage, attempt, view);
  if (state === "declined") coverage.drainedInQueue += 1;
  if (state === "lost" && ahead === "queued") coverage.lostInQueue += 1;
  if (state === "exited" && startedAt === null && end === "cancelled")
    coverage.cancelledInQueue += 1;
}

function countAssigned(coverage: Coverage, { jobId, nodeId }: Attempt, view: ClusterView): void {
  const spec = view.jobs.get(jobId)?.spec;
  coverage.ahead += 1;
  if (view.nodes.get(nodeId)?.seat === "none") coverage.aheadOnWorker += 1;
  if (spec?.project) coverage.aheadOfQuota += 1;
  if (spec && specOf(spec).array?.maxParallel) coverage.aheadOfMaxParallel += 1;
}
