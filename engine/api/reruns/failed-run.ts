import type { FailedRun } from "../../../proto/gen/nl/v1/jobs.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { stepOutcomes } from "../../state/flows/failed-dependencies.ts";
import type { Flow } from "../../state/flows/flow.ts";
import { failsFlow } from "../../state/flows/flow-state.ts";
import { flowOutcome, flowState, type StepOutcome } from "../../state/lineage/flow-outcome.ts";
import { currentFlow } from "../../state/lineage/latest-runs.ts";

/** `job` is that of the step which `reason` is about, while it is stored. */
type FlowFailure = { readonly reason: string; readonly job: Job | undefined };

/** Undefined unless the job is a step, or the rerun of one, and its run has failed. */
export function failedRunOf(view: ClusterView, job: Job): FailedRun | undefined {
  const flow = currentFlow(view, job);
  const failure = flowFailure(view, flow);
  return flow && failure && { flowId: flow.id, reason: failure.reason };
}

/** Why a flow has failed, which it can have without a failed step. */
export function flowFailure(view: ClusterView, flow: Flow | undefined): FlowFailure | undefined {
  if (flow === undefined || flowState(view, flow) !== "failed") return undefined;
  const { steps } = flowOutcome(view, flow);
  const about = (step: StepOutcome | undefined, reason: string) => ({
    reason,
    job: step?.settled.job,
  });
  const failed = steps.find(failsFlow);
  if (failed) return about(failed, `step ${failed.name} failed`);
  const stopped = steps.find(({ status }) => status === "cancelled");
  if (stopped) return about(stopped, TIMED_OUT);
  const { notNeeded } = stepOutcomes(steps);
  const missing = steps.find(({ status }, at) => status === "upstream-failed" && !notNeeded[at]);
  if (missing) return about(missing, `step ${missing.name} has not run`);
  const due = steps.find(({ outOfDate }) => outOfDate.length > 0);
  return about(due, due ? `step ${due.name} must run again` : TIMED_OUT);
}

const TIMED_OUT = "the flow timed out";
