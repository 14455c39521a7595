import { V1_LEVEL } from "../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { RunCause } from "../../model/triggers/triggers.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { stepOutcomes } from "../flows/failed-dependencies.ts";
import { type Flow, flowById } from "../flows/flow.ts";
import { flowState, stepsOf } from "../flows/flow-state.ts";
import { isSkipped } from "../flows/skip-step.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { Schedule } from "./schedule.ts";

/** `expired`: no stored job failed, but some were deleted, so the result is unknown. */
export type RunState = "running" | "completed" | "failed" | "cancelled" | "expired";

/** A run of a schedule, as far as its jobs are stored. */
export type Run = {
  readonly id: string;
  readonly at: UnixMillis;
  readonly state: RunState;
  /** Unknown for a run that started below `V1_LEVEL`. */
  readonly cause: RunCause | undefined;
  /** Its newest flow, which a rerun replaces; undefined for the run of a single job. */
  readonly flowId: string | undefined;
  /** The newest job of each step: a rerun replaces its original. */
  readonly jobs: readonly Job[];
};

type Named = Pick<Schedule, "id" | "createdIndex">;

/** From `V1_LEVEL` on, the newest flow of a run. It is also `rerun`, unless it is the first. */
type Flows = Readonly<Record<"latest" | "rerun", Flow | undefined>>;

/** The runs for one scheduled time, oldest first. Only a backfill starts more than one. */
export function runsAt(view: ClusterView, schedule: Named, at: UnixMillis): readonly Run[] {
  const ids = view.scheduledJobs(schedule).byTime.get(at) ?? [];
  const jobs = [...ids].flatMap((id) => view.jobs.get(id) ?? []);
  return [...Map.groupBy(jobs, ({ scheduled }) => scheduled?.runId ?? "")].map(([id, all]) => {
    const steps = new Map<JobId, Job>();
    for (const job of all) if (job.scheduled?.step) steps.set(job.scheduled.step, job);
    const flowId = all.findLast(({ links }) => links?.flow)?.links?.flow;
    const latest = latestFlow(view, flowId);
    const rerun = latest?.id === id ? undefined : latest;
    // A rerun may have removed steps.
    const present =
      rerun &&
      new Set(rerun.jobs.map(({ jobId }) => view.jobs.get(jobId)?.scheduled?.step ?? jobId));
    const newest = [...steps].flatMap(([step, job]) => (present?.has(step) === false ? [] : job));
    return {
      id,
      at,
      cause: all.find(({ runCause }) => runCause)?.runCause,
      state: all.every(isJobFinished) ? resultOf(view, newest, { latest, rerun }) : "running",
      flowId,
      jobs: newest,
    };
  });
}

const latestFlow = (view: ClusterView, id = ""): Flow | undefined =>
  view.featureLevel < V1_LEVEL ? undefined : flowById(view, id);

function resultOf(view: ClusterView, jobs: readonly Job[], { latest, rerun }: Flows): RunState {
  if (jobs.some((job) => job.state === "failed" && !specOf(job.spec).allowFailure)) return "failed";
  if (jobs.some((job) => job.state === "cancelled" && !isSkipped(job))) return "cancelled";
  if (latest !== undefined && hasHeldBackStep(view, latest, jobs)) return "failed";
  if (jobs.length === (rerun?.jobs.length ?? jobs[0]?.scheduled?.jobCount)) return "completed";
  const flow = rerun ?? flowById(view, jobs.at(-1)?.links?.flow ?? "");
  return flow !== undefined && flowState(view, flow) === "completed" ? "completed" : "expired";
}

/** The rerun of a failed step does not run the steps that its failure has skipped. */
function hasHeldBackStep(view: ClusterView, flow: Flow, jobs: readonly Job[]): boolean {
  const { steps, notNeeded } = stepOutcomes(stepsOf(view, flow));
  const isNewest = (i: number): boolean => jobs.some(({ id }) => id === flow.jobs[i]?.jobId);
  return steps.some(
    ({ status }, i) => status === "upstream-failed" && !notNeeded[i] && isNewest(i),
  );
}
