import type { ClusterStatus, Job } from "../../client/client.ts";
import { formatDuration } from "../../lib/time/format-duration.ts";
import { awaitsApproval } from "../../model/jobs/approval.ts";
import { counted } from "./format.ts";
import type { Model } from "./model.ts";
import { type Problem, problemsOf } from "./problems.ts";

/** What `nl top` shows first. */
type Urgent = {
  readonly problems: readonly Problem[];
  /** The jobs of the problems, by ID. Any other failure is history. */
  readonly failures: ReadonlyMap<string, Job>;
  /** The jobs to list first, by ID: requests for approval, some of `failures`, then late jobs. */
  readonly jobs: ReadonlyMap<string, Job>;
  /** Jobs that are slower than usual, and runs that have not started. */
  readonly late: number;
};

/** Few enough that running jobs stay visible at 80×24. */
const [UNDECIDED_MAX, FAILED_MAX, LATE_MAX] = [2, 4, 3];

const cache = new WeakMap<Model, { readonly version: number; readonly attention: Urgent }>();

export function cachedAttention(model: Model): Urgent {
  const cached = cache.get(model);
  if (cached?.version === model.version) return cached.attention;
  const attention = findAttention(model);
  cache.set(model, { version: model.version, attention });
  return attention;
}

/** `2 jobs need approval`; empty if none does. */
export function approvalsText({ awaitingApproval: count = 0 }: ClusterStatus): string {
  return count === 0 ? "" : `${counted(count, "job")} need${count === 1 ? "s" : ""} approval`;
}

/** Why a running job counts as late; empty if it does not. */
export function overdueText(job: Job, overview: Model["polled"]["overview"]): string {
  const usual = overview?.overdue.find((late) => late.job?.id === job.id)?.usualMillis;
  if (usual === undefined || job.state !== "running") return "";
  return `late: usually takes ${formatDuration(usual)}`;
}

/** The polls reach further back than the watch, but the watch is more current. */
function findAttention({ jobs, polled: { overview, attention } }: Model): Urgent {
  const problems = problemsOf(attention);
  // Only the polled row knows that the timeout of its flow has cancelled a step.
  const failures = problems.flatMap(({ job }) => job ?? []);
  const reported = [...(overview?.overdue ?? []), ...(overview?.waiting ?? [])];
  const late = reported.flatMap(({ job }) => {
    const current = job && jobs.get(job.id);
    return current !== undefined && current.state === job?.state ? [current] : [];
  });
  const lateTotal = (overview?.overdueTotal ?? 0) + (overview?.waitingTotal ?? 0);
  const overdueRuns = (overview?.lateSchedules ?? []).filter(({ kind }) => kind === "overdue");
  const undecided = [...jobs.values()].filter(awaitsApproval).slice(0, UNDECIDED_MAX);
  // A list has the rerun in the place of the job that it replaces.
  const latest = failures.filter((job) => (jobs.get(job.id) ?? job).newerRun === undefined);
  const first = [...undecided, ...latest.slice(0, FAILED_MAX), ...late.slice(0, LATE_MAX)];
  return {
    problems,
    failures: byId(failures),
    jobs: byId(first),
    late: lateTotal - (reported.length - late.length) + overdueRuns.length,
  };
}

const byId = (jobs: readonly Job[]): ReadonlyMap<string, Job> =>
  new Map(jobs.map((job) => [job.id, job]));
