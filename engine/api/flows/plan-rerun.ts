import type { RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { PIPELINES_LEVEL, V1_LEVEL } from "../../model/feature-level.ts";
import { isJobId, type JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { SubmittedFlow } from "../../state/command.ts";
import { bindFlow, type NamedSpec } from "../../state/flows/bind-flow.ts";
import { type Flow, type FlowMember, flowById } from "../../state/flows/flow.ts";
import { isUnsuccessful, stepDependencies } from "../../state/flows/flow-progress.ts";
import { flowState, stepsOf } from "../../state/flows/flow-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import { rerunSpec } from "../jobs/rerun-job.ts";
import { notAnId } from "../jobs/resolve-job.ts";
import { stepRuns } from "../reruns/latest-runs.ts";
import { latestSteps } from "../reruns/latest-steps.ts";
import { flowRejection } from "./flow-rejection.ts";
import { rejectUncertainInputs, rerunDependencies } from "./rerun-dependencies.ts";

/** A step to rerun. If `isPartial` and it is an array, its completed elements are kept. */
type Rerun = FlowMember & { readonly isPartial: boolean };

/** The jobs of a flow's rerun. */
export function planRerun(
  view: ClusterView,
  flow: Flow,
  { newFlowId, onlyFailed }: RerunFlowRequest,
): Result<SubmittedFlow, NlError> {
  if (!isJobId(newFlowId)) return err(notAnId(newFlowId));
  const chosen = onlyFailed ? failedPart(view, flow) : allSteps(flow);
  if (!chosen.ok) return chosen;
  const jobs = rerunSteps(view, flow, chosen.value);
  if (!jobs.ok) return jobs;
  const bound = bindFlow({ flowId: newFlowId, name: flow.name, jobs: jobs.value });
  if (!bound.ok) return err(flowRejection(bound.error));
  const keepsSteps = onlyFailed && view.featureLevel >= PIPELINES_LEVEL;
  return keepsSteps ? ok({ ...bound.value, rerunOf: flow.id }) : bound;
}

function rerunSteps(
  view: ClusterView,
  flow: Flow,
  again: readonly Rerun[],
): Result<readonly NamedSpec[], NlError> {
  const reruns = new Map<string, Rerun>(again.map((one) => [one.jobId, one]));
  const jobs: NamedSpec[] = [];
  for (const { name, jobId, isPartial } of again) {
    const job = view.jobs.get(jobId);
    if (job === undefined) return err(stepDeleted(flow, name));
    // A flow from below `ACCESS_LEVEL` may list another user's job that took the id of a step.
    if (!mayAccess(flow, job)) return err(rejectionError({ kind: "id-taken", id: jobId }));
    // Dependencies on rerun jobs are kept; the other jobs keep their earlier outcome.
    const after = specOf(job.spec).after.flatMap((dependency): JobSpec["after"] => {
      const step = reruns.get(dependency.job);
      if (step === undefined) return rerunDependencies(view, [dependency], flow.principal);
      const link = { job: step.name, when: dependency.when };
      // Completed elements are not rerun: their results are found through the original array.
      const isPart = step.isPartial && isArray(view, dependency.job);
      const earlier = isPart ? (stepRuns(view, flow, step.jobId)?.all ?? []) : [];
      return [...earlier.map(({ id }) => ({ job: id, when: "any" as const })), link];
    });
    const once = [...new Map(after.map((one) => [one.job, one])).values()];
    const spec = rerunSpec(view, job, { onlyFailed: isPartial, after: once, steps: reruns });
    jobs.push({ name, spec, rerunOf: jobId });
  }
  const names = new Set(again.map(({ name }) => name));
  const kept = jobs.flatMap(({ spec }) => spec.after).filter(({ job }) => !names.has(job));
  const uncertain = rejectUncertainInputs(view, flow, kept);
  return uncertain === null ? ok(jobs) : err(uncertain);
}

function allSteps(flow: Flow): Result<readonly Rerun[], NlError> {
  if (flow.progress?.rerunOf) return err(stepDeleted(flow, "the first run"));
  return ok(flow.jobs.map((member) => ({ ...member, isPartial: false })));
}

/**
 * The unsuccessful steps, every step downstream of one, and the `finally` steps. A step that a rerun
 * of its job has completed is kept, from `V1_LEVEL` on, and the steps after it run.
 */
function failedPart(view: ClusterView, flow: Flow): Result<readonly Rerun[], NlError> {
  if (flowState(view, flow) === "running") return err(stillRuns(flow));
  const recorded = stepsOf(view, flow);
  const steps = view.featureLevel >= V1_LEVEL ? latestSteps(view, flow) : recorded;
  const isRepaired = (position: number): boolean =>
    steps[position]?.status === "completed" && recorded[position]?.status !== "completed";
  if (!steps.some(isUnsuccessful)) return err(nothingFailed(flow));
  const reruns = new Map<number, Rerun>();
  for (const [position, step] of steps.entries()) {
    const isChanged = (before: number): boolean =>
      reruns.has(before) || (isRepaired(before) && !isRepaired(position));
    const follows = step.isFinally || stepDependencies(step).some(isChanged);
    if (!follows && !isUnsuccessful(step)) continue;
    reruns.set(position, { ...(flow.jobs[position] as FlowMember), isPartial: !follows });
  }
  return ok([...reruns.values()]);
}

/** The last run of all steps. The specs of a partial rerun may cover only part of an array. */
export function wholeOf(view: ClusterView, flow: Flow): Flow {
  const original = flowById(view, flow.progress?.rerunOf ?? "") ?? largerFlow(view, flow);
  return original !== undefined && mayAccess(flow, original) ? wholeOf(view, original) : flow;
}

/** Below `PIPELINES_LEVEL` a partial rerun contains only the rerun jobs. */
function largerFlow(view: ClusterView, flow: Flow): Flow | undefined {
  const [first] = flow.jobs;
  const rerunOf = view.jobs.get(first?.jobId ?? ("" as JobId))?.links?.rerunOf ?? "";
  const before = rerunOf === "" ? undefined : view.jobs.get(rerunOf)?.links?.flow;
  const larger = flowById(view, before ?? "");
  return larger !== undefined && larger.jobs.length > flow.jobs.length ? larger : undefined;
}

function isArray(view: ClusterView, id: string): boolean {
  const job = view.jobs.get(id as JobId);
  return job !== undefined && specOf(job.spec).array !== null;
}

const stepDeleted = (flow: Flow, step: string): NlError =>
  nlError("expired", `${step} of flow ${flow.name} has expired`, "submit the flow again");

/** Jobs that have not finished yet would run twice. */
const stillRuns = ({ id, name }: Flow): NlError =>
  nlError(
    "wrong_state",
    `flow ${name} is still running`,
    `wait for it to finish, or cancel it: nl flow cancel ${id}`,
  );

const nothingFailed = ({ name }: Flow): NlError =>
  nlError(
    "wrong_state",
    `every job of flow ${name} has completed`,
    `to rerun all jobs: nl flow rerun ${name}`,
  );
