import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { allFlows, type Flow } from "../../state/flows/flow.ts";
import { isStepFinished, type Step } from "../../state/flows/flow-progress.ts";
import { type FlowState, flowOutcome, flowState, stepsOf } from "../../state/flows/flow-state.ts";
import { perState } from "../../state/per-state.ts";
import { stepRuns } from "./latest-runs.ts";

/** The steps of a flow, each with the outcome of its latest run once that has finished. */
export function latestSteps(view: ClusterView, flow: Flow): readonly Step[] {
  return stepsOf(view, flow).map((step, position) => {
    const id = flow.jobs[position]?.jobId;
    const runs = id === undefined || !isStepFinished(step) ? null : stepRuns(view, flow, id);
    if (runs === null || runs.latest.links?.flow) return step;
    const { state } = runs;
    const isOutcome = state === "completed" || state === "failed" || state === "cancelled";
    return isOutcome && runs.latest.id !== id ? { ...step, status: state } : step;
  });
}

/** A flow stays unsuccessful until the steps that a failure held back have run too. */
export function latestFlowState(
  view: ClusterView,
  flow: Flow,
  steps: readonly Step[] = latestSteps(view, flow),
): FlowState {
  const recorded = flowState(view, flow);
  if (recorded === "running") return recorded;
  const outcome = flowOutcome(flow, steps);
  const isHeldBack = steps.some(({ status }) => status === "upstream-failed");
  return outcome === "completed" && isHeldBack ? recorded : outcome;
}

const continuations = perState(lastContinuations);

/** The id of the last partial rerun of a flow. Indexed once per state, because lists need many. */
export function newerFlow(view: ClusterView, flow: Flow): string | undefined {
  const { id } = continuations(view)(flow);
  return id === flow.id ? undefined : id;
}

/** Returns a function from a flow to the last of the partial reruns that continue it, or itself. */
export function lastContinuations(view: ClusterView): (flow: Flow) => Flow {
  const newestFirst = allFlows(view);
  const last = new Map<string, Flow>();
  for (const flow of newestFirst) {
    const original = flow.progress?.rerunOf ?? "";
    if (original !== "" && !last.has(original)) last.set(original, last.get(flow.id) ?? flow);
  }
  return (flow) => {
    const found = last.get(flow.id);
    return found !== undefined && mayAccess(flow, found) ? found : flow;
  };
}
