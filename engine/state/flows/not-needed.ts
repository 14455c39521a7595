import type { JobId } from "../../model/ids.ts";
import type { Dependency } from "../../model/job-spec.ts";
import type { ClusterView } from "../cluster-state.ts";
import { isSkipped } from "../jobs/job-kinds.ts";
import type { RunningStep } from "./advance-flow.ts";
import { stepOutcomes } from "./failed-dependencies.ts";
import { flowById } from "./flow.ts";
import { stepDependencies } from "./flow-progress.ts";
import { stepGraph } from "./step-graph.ts";

/**
 * Whether a job was skipped for a reason other than a failure that is not allowed. Only its flow
 * records which, so the answer is no once that is unknown.
 * `running` is the dependent's step, if it is one.
 */
export function wasNotNeeded(view: ClusterView, id: JobId, running: RunningStep | null): boolean {
  const job = view.jobs.get(id);
  if (job !== undefined && !job.links?.flow) return isSkipped(job);
  const flow = job === undefined ? running?.flow : flowById(view, job.links?.flow ?? "");
  const position =
    running !== null && flow === running.flow
      ? stepGraph(flow, running.progress).positions.get(id)
      : flow?.jobs.findIndex(({ jobId }) => jobId === id);
  return stepOutcomes(flow?.progress?.steps ?? []).notNeeded[position ?? -1] === true;
}

/** Whether all conditions of a job are `not_failed`, and none of its dependencies was needed. */
export function isInUnneededBranch(
  view: ClusterView,
  after: readonly Dependency[],
  running: RunningStep | null,
): boolean {
  const isUnneeded = ({ job, when }: Dependency): boolean =>
    when === "not_failed" && wasNotNeeded(view, job as JobId, running);
  if (!running?.progress.rerunOf) return after.length > 0 && after.every(isUnneeded);
  // A partial rerun waits for `any` outcome of kept steps, so their conditions are in the graph.
  const { step, progress } = running;
  const joined = step.after.not_failed;
  return (
    joined.length > 0 &&
    joined.length === stepDependencies(step).length &&
    joined.every((position) => stepOutcomes(progress.steps).notNeeded[position]) &&
    after.every((dependency) => dependency.when === "any" || isUnneeded(dependency))
  );
}
