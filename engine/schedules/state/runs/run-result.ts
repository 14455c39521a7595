import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import type { Flow } from "../../../state/flows/flow.ts";
import { failsFlow } from "../../../state/flows/flow-state.ts";
import { idleMillis, runTimes } from "../../../state/jobs/run-times.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { lineageOf } from "../../../state/lineage/find-lineage.ts";
import { flowOutcome } from "../../../state/lineage/flow-outcome.ts";
import { isRecomputation } from "../../../state/lineage/run.ts";
import { isEmptyFlow } from "./empty-flow.ts";
import type { ScheduledRun } from "./scheduled-run.ts";

/** What the jobs of a run, with their reruns, have come to. */
export type RunResult = Pick<
  ScheduledRun,
  "state" | "flowId" | "failedStep" | "outOfDate" | "rerunId" | "isEmpty"
> & {
  /** The completed job with `carry`, if it is stored and no step is out of date. */
  readonly carrier?: Job | undefined;
  /** The job that stands for each step; undefined if it was deleted. */
  readonly jobs: readonly (Job | undefined)[];
};

export function flowResult(view: ClusterView, flow: Flow, runId: string): RunResult {
  const { state, steps } = flowOutcome(view, flow);
  const [newest] = steps
    .flatMap(({ own, rerun, settled }) =>
      [...settled.runs, rerun ?? own].filter(
        (run) => run.order > own.order && !isRecomputation(run),
      ),
    )
    .sort((a, b) => b.order - a.order);
  const behind = steps.filter(
    ({ outOfDate, status }) => outOfDate.length > 0 && status === "completed",
  );
  const names = new Set(behind.map(({ name }) => name));
  const first = behind.filter(({ outOfDate }) => !outOfDate.some((name) => names.has(name)));
  return {
    state,
    flowId: flow.id,
    failedStep: steps.find(failsFlow)?.name,
    outOfDate: first.length === 0 ? undefined : first.map(({ name }) => name),
    rerunId: newest?.id ?? (flow.id === runId ? undefined : flow.id),
    isEmpty: (state === "completed" && isEmptyFlow(view, flow, steps)) || undefined,
    // A recomputation may have returned more than some steps have processed, so it is not `full`.
    carrier:
      behind.length > 0 ? undefined : steps.map(({ settled }) => settled.full.job).find(isCarrier),
    jobs: steps.map(({ rerun, settled }) => rerun?.job ?? settled.job),
  };
}

/** For a run of one job. `jobId` is that job, or any of its reruns. */
export function jobResult(view: ClusterView, jobId: string, runId: string): RunResult {
  const lineage = lineageOf(view, jobId);
  const { state, job, latest, full } = lineage.latest((run) => !isRecomputation(run));
  const hasEnded = state === "completed" || state === "failed" || state === "cancelled";
  return {
    state: hasEnded && lineage.unfinishedReruns.length === 0 ? state : "running",
    flowId: "",
    rerunId: latest.id === runId ? undefined : latest.id,
    carrier: isCarrier(full.job) ? full.job : undefined,
    jobs: [job],
  };
}

export const isCarrier = (job: Job | undefined): boolean =>
  job?.state === "completed" && job.spec.relates && specOf(job.spec).carry;

export function withResult(view: ClusterView, run: ScheduledRun, result: RunResult): ScheduledRun {
  const { state, flowId, failedStep, outOfDate, rerunId, isEmpty, jobs } = result;
  const times = state === "running" ? {} : timesAfter(view, run, jobs);
  return { ...run, state, flowId, failedStep, outOfDate, rerunId, isEmpty, ...times };
}

function timesAfter(
  view: ClusterView,
  run: ScheduledRun,
  jobs: RunResult["jobs"],
): Partial<ScheduledRun> {
  const stored = jobs.flatMap((job) => job ?? []);
  if (stored.length === jobs.length) {
    const { startedAt = null, finishedAt = null } = runTimes(view, stored);
    return { startedAt, finishedAt, idleMillis: idleMillis(view, stored) || undefined };
  }
  // The times of deleted steps are only in the record, so the later work is added to it.
  const { finishedAt: before, submittedAt } = run;
  const later = stored.filter((job) => (job.run?.startedAt ?? 0) >= (before ?? 0));
  const { startedAt, finishedAt } = runTimes(view, later);
  if (startedAt === undefined || finishedAt === undefined) return {};
  if (before === null) return run.state === "running" ? { startedAt: submittedAt, finishedAt } : {};
  return {
    finishedAt,
    idleMillis: (run.idleMillis ?? 0) + startedAt - before + idleMillis(view, later),
  };
}
