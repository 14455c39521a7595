import { V1_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { failedDependencies, stepOutcomes } from "../flows/failed-dependencies.ts";
import { type Flow, flowById } from "../flows/flow.ts";
import { isStepFinished, type Step } from "../flows/flow-progress.ts";
import { type FlowState, failsFlow, stepsOf } from "../flows/flow-state.ts";
import { isSkipped } from "../flows/skip-step.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { RunOutcome } from "./run-outcome-8.ts";

/** From `V1_LEVEL` on, the newest flow of a run. It is also `rerun`, unless it is the first. */
type Flows = Readonly<Record<"latest" | "rerun", Flow | undefined>>;

/** The outcome of a schedule's run below `LINEAGE_LEVEL`, which ignores reruns of elements. */
export function outcomeBefore8(view: ClusterView, all: readonly Job[]): RunOutcome {
  const steps = new Map<JobId, Job>();
  for (const job of all) if (job.scheduled?.step) steps.set(job.scheduled.step, job);
  const flowId = all.findLast(({ links }) => links?.flow)?.links?.flow;
  const latest = latestFlow(view, flowId);
  const rerun = latest?.id === all[0]?.scheduled?.runId ? undefined : latest;
  // A rerun may have removed steps.
  const present =
    rerun && new Set(rerun.jobs.map(({ jobId }) => view.jobs.get(jobId)?.scheduled?.step ?? jobId));
  const jobs = [...steps].flatMap(([step, job]) => (present?.has(step) === false ? [] : job));
  const state = all.every(isJobFinished) ? resultOf(view, jobs, { latest, rerun }) : "running";
  return { state, flowId, jobs };
}

/** The state of a flow below `LINEAGE_LEVEL`, which ignores the reruns of single jobs. */
export function flowStateBefore8(view: ClusterView, flow: Flow): FlowState {
  const steps = stepsOf(view, flow);
  if (!steps.every(isStepFinished)) return "running";
  if (flow.progress?.timedOut || steps.some(failsFlow)) return "failed";
  if (steps.some(({ status }) => status === "cancelled")) return "cancelled";
  const isLeftOut = (step: Step): boolean =>
    step.status === "upstream-failed" && failedDependencies(step, stepOutcomes(steps)).length === 0;
  return view.featureLevel >= V1_LEVEL && steps.some(isLeftOut) ? "failed" : "completed";
}

const latestFlow = (view: ClusterView, id = ""): Flow | undefined =>
  view.featureLevel < V1_LEVEL ? undefined : flowById(view, id);

function resultOf(
  view: ClusterView,
  jobs: readonly Job[],
  { latest, rerun }: Flows,
): RunOutcome["state"] {
  if (jobs.some((job) => job.state === "failed" && !specOf(job.spec).allowFailure)) return "failed";
  if (jobs.some((job) => job.state === "cancelled" && !isSkipped(job))) return "cancelled";
  if (latest !== undefined && hasHeldBackStep(view, latest, jobs)) return "failed";
  if (jobs.length === (rerun?.jobs.length ?? jobs[0]?.scheduled?.jobCount)) return "completed";
  const flow = rerun ?? flowById(view, jobs.at(-1)?.links?.flow ?? "");
  return flow !== undefined && flowStateBefore8(view, flow) === "completed"
    ? "completed"
    : "expired";
}

/** The rerun of a failed step does not run the steps that its failure has skipped. */
function hasHeldBackStep(view: ClusterView, flow: Flow, jobs: readonly Job[]): boolean {
  const { steps, notNeeded } = stepOutcomes(stepsOf(view, flow));
  const isNewest = (i: number): boolean => jobs.some(({ id }) => id === flow.jobs[i]?.jobId);
  return steps.some(
    ({ status }, i) => status === "upstream-failed" && !notNeeded[i] && isNewest(i),
  );
}
