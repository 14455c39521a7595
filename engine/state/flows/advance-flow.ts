import { Heap } from "../../lib/collections/heap.ts";
import type { JobId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { isElement } from "../jobs/job-kinds.ts";
import type { StoredJob } from "../store/state-store.ts";
import {
  failedDependencies,
  isNotNeeded,
  isStopped,
  isUpstreamStopped,
  type Outcomes,
  rememberOutcomes,
  stepOutcomes,
} from "./failed-dependencies.ts";
import { FLOW, type Flow, RUNNING_FLOW } from "./flow.ts";
import {
  type FlowProgress,
  isStepFinished,
  isUnsuccessful,
  type Step,
  type StepStatus,
  stepDependencies,
} from "./flow-progress.ts";
import { endOfStep } from "./flow-state.ts";
import { skipStep } from "./skip-step.ts";
import { forgetStepGraph, stepGraph } from "./step-graph.ts";

/** The outcomes are up to date for the steps before the one that is being decided. */
type Earlier = {
  readonly flow: Flow;
  readonly timedOut: boolean;
  readonly steps: Step[];
  readonly stopped: boolean[];
  readonly notNeeded: boolean[];
};

/** A flow with its progress. Without `changed`, the jobs of all its steps may have changed. */
export type FlowChange = {
  readonly flow: Flow;
  readonly progress: FlowProgress;
  readonly changed?: readonly JobId[];
};

type Decision =
  | { readonly status: "waiting" | "released" }
  | { readonly status: "skipped" | "upstream-failed"; readonly detail: string };

/**
 * Records the steps that have finished, skips those that can no longer run, and returns the blocked
 * jobs that the flow has released. One pass is enough, because the steps are in topological order.
 *
 * A step that does not run records why: `upstream-failed` if a failure prevents it, and `skipped` if
 * it is not needed. The steps after it depend on that difference. For example, `deploy` follows
 * `build`, and `rollback` has `when: failure` on `deploy`. If `build` fails, `deploy` is
 * `upstream-failed`, and `rollback` runs. If `build` has nothing to do, both are `skipped`.
 *
 * The pass visits the changed steps, the dependents of each step whose outcome it changes, and the
 * `finally` steps. No other step can be decided differently than in the pass before.
 */
export function advanceFlow(applying: Applying, change: FlowChange): readonly StoredJob[] {
  const { flow, progress } = change;
  const { dependents } = stepGraph(flow, progress);
  const known = stepOutcomes(progress.steps);
  const [steps, stopped, notNeeded] = [[...known.steps], [...known.stopped], [...known.notNeeded]];
  const earlier: Earlier = { flow, timedOut: progress.timedOut, steps, stopped, notNeeded };
  const released: StoredJob[] = [];
  const due = new Heap<number>((a, b) => a < b, firstVisits(change));
  for (let position = due.pop(); position !== undefined; position = due.pop()) {
    if (position === due.first) continue;
    const wasWaiting = steps[position]?.status === "waiting";
    if (!visit(applying, position, earlier)) continue;
    for (const dependent of dependents[position] ?? []) due.push(dependent);
    if (wasWaiting && steps[position]?.status === "released")
      released.push(...blockedJob(applying, flow, position));
  }
  storeFlow(applying, change, { steps, stopped, notNeeded });
  return released;
}

function firstVisits({ flow, progress, changed }: FlowChange): number[] {
  if (changed === undefined || !flow.isIncremental) return [...progress.steps.keys()];
  const { positions, finallySteps } = stepGraph(flow, progress);
  return [...changed.flatMap((id) => positions.get(id) ?? []), ...finallySteps];
}

/** Updates the outcome of a step. Returns whether it has changed. */
function visit(applying: Applying, position: number, earlier: Earlier): boolean {
  const { steps, stopped, notNeeded } = earlier;
  const [before, wasStopped, wasNotNeeded] = [
    steps[position] as Step,
    stopped[position],
    notNeeded[position],
  ];
  const status = nextStatus(applying, position, earlier);
  const step = status === before.status ? before : { ...before, status };
  steps[position] = step;
  stopped[position] = isStopped(step, earlier);
  notNeeded[position] = isNotNeeded(step, earlier);
  return (
    step !== before || stopped[position] !== wasStopped || notNeeded[position] !== wasNotNeeded
  );
}

function blockedJob({ state }: Applying, flow: Flow, position: number): readonly StoredJob[] {
  const job = state.jobs.get(flow.jobs[position]?.jobId as JobId);
  return job?.reason === "blocked" ? [job] : [];
}

function storeFlow(applying: Applying, { flow, progress }: FlowChange, outcomes: Outcomes): void {
  const { steps } = outcomes;
  // The last steps finish last.
  if (steps.findLast((step) => !isStepFinished(step)) !== undefined) {
    rememberOutcomes(outcomes);
    applying.put(RUNNING_FLOW, { ...flow, progress: { ...progress, steps } });
    return;
  }
  applying.remove(RUNNING_FLOW, flow.id);
  forgetStepGraph(flow);
  applying.put(FLOW, { ...flow, progress: { ...progress, steps, finishedAt: applying.at } });
}

function nextStatus(applying: Applying, position: number, earlier: Earlier): StepStatus {
  const step = earlier.steps[position] as Step;
  const jobId = earlier.flow.jobs[position]?.jobId as JobId;
  const job = applying.state.jobs.get(jobId);
  if (isStepFinished(step)) {
    // A restore runs a completed step again if its outputs are needed.
    const isRepeated = job?.links?.flow === earlier.flow.id && !isJobFinished(job);
    return isRepeated ? "released" : step.status;
  }
  const status = endOfStep(applying.state, jobId) ?? step.status;
  if (status !== "waiting" || job === undefined) return status;
  const decision = decide(position, earlier);
  if ("detail" in decision) skipStep(applying, job, decision.detail);
  return decision.status;
}

/**
 * A failure skips a step at once. That it is not needed is decided only when all its dependencies
 * have finished, so that the outcome does not depend on which of them finishes first.
 */
function decide(own: number, earlier: Earlier): Decision {
  const { steps, timedOut } = earlier;
  const step = steps[own] as Step;
  if (step.isFinally) {
    const isAwaited = (one: Step, position: number): boolean =>
      position < own && !one.isFinally && !isStepFinished(one);
    if (steps.findLast(isAwaited) !== undefined) return { status: "waiting" };
  } else if (timedOut) {
    return { status: "upstream-failed", detail: "the flow timed out" };
  }
  const find = (positions: readonly number[], test: (one: Step) => boolean) =>
    positions.find((position) => test(steps[position] as Step));
  const [failed] = failedDependencies(step, earlier);
  if (failed !== undefined) return { status: "upstream-failed", detail: describe(earlier, failed) };
  // Another step before the branch of a false condition may still fail.
  const mayStillFail = step.after.not_failed.some(
    (position) => isUnsuccessful(steps[position] as Step) && !earlier.stopped[position],
  );
  if (mayStillFail || find(stepDependencies(step), (one) => !isStepFinished(one)) !== undefined) {
    return { status: "waiting" };
  }
  const unmet =
    find(step.after.success, ({ status }) => status !== "completed") ??
    find(step.after.failure, (one) => !isUnsuccessful(one));
  if (unmet !== undefined) return { status: "skipped", detail: describe(earlier, unmet) };
  const mayStart = step.after.any.length === 0 || isUpstreamStopped(step, earlier);
  return { status: mayStart ? "released" : "waiting" };
}

function describe({ flow, steps }: Earlier, position: number): string {
  const name = flow.jobs[position]?.name;
  const status = steps[position]?.status;
  if (status === "completed" || status === "failed") return `${name} ${status}`;
  return `${name} was ${status === "cancelled" ? "cancelled" : "skipped"}`;
}

/** A step of a running flow, as last recorded. */
export type RunningStep = {
  readonly flow: Flow;
  readonly progress: FlowProgress;
  readonly step: Step;
};

/** Null for other jobs, and for the steps of a flow that was submitted below `PIPELINES_LEVEL`. */
export function runningStep(view: ClusterView, job: Job): RunningStep | null {
  if (job.links === null || isElement(job)) return null;
  const flow = view.records(RUNNING_FLOW).get(job.links.flow);
  if (flow === undefined || flow.progress === null) return null;
  const step = flow.progress.steps[stepGraph(flow, flow.progress).positions.get(job.id) ?? -1];
  return step === undefined ? null : { flow, progress: flow.progress, step };
}
