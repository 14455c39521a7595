import type { ClusterStatus, Job } from "../../client/client.ts";
import { formatDuration } from "../../lib/format-duration.ts";
import { awaitsApproval } from "../../model/approval.ts";
import { counted } from "./format.ts";
import { jobDisplayName } from "./job-rows.ts";
import type { Model } from "./model.ts";
import { isForPastTime } from "./runs/run-text.ts";
import { alertText } from "./schedule-text.ts";

/** What a user should see first. */
export type Attention = {
  /** The jobs to list first, by ID: requests for approval, unresolved failures, then late jobs. */
  readonly jobs: ReadonlyMap<string, Job>;
  readonly alerts: readonly string[];
  /** Totals, including what is not listed. Failures are those of the last day. */
  readonly failed: number;
  /** Whether all of those failures were followed by a success of the same job. */
  readonly hasRecovered: boolean;
  readonly repaired: number;
  /** Jobs that are slower than usual, and runs that have not started. */
  readonly late: number;
  readonly activeAlerts: number;
};

const DAY_MILLIS = 86_400_000;
/** Few enough that running jobs stay visible at 80×24. */
const [UNDECIDED_MAX, FAILED_MAX, LATE_MAX] = [2, 4, 3];

const cache = new WeakMap<Model, { readonly version: number; readonly attention: Attention }>();

export function cachedAttention(model: Model): Attention {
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

/** The overview reaches further back than the watch, but the watch is more current. */
function findAttention({ jobs, polled: { overview }, status, updatedAt }: Model): Attention {
  const since = overview?.until ?? updatedAt - DAY_MILLIS;
  const all = [...jobs.values()];
  const failed = all.filter(({ state }) => state === "failed");
  // Only the overview knows that the timeout of its flow has cancelled a step.
  const others = (overview?.failed ?? []).filter(
    ({ id, state }) => !jobs.has(id) || state === "cancelled",
  );
  const recent = [...failed, ...others].filter((job) => job.finishedAt > updatedAt - DAY_MILLIS);
  const reported = [...(overview?.overdue ?? []), ...(overview?.waiting ?? [])];
  const late = reported.flatMap(({ job }) => {
    const current = job && jobs.get(job.id);
    return current !== undefined && current.state === job?.state ? [current] : [];
  });
  const lateTotal = (overview?.overdueTotal ?? 0) + (overview?.waitingTotal ?? 0);
  const overdueRuns = (overview?.lateSchedules ?? []).filter(({ kind }) => kind === "overdue");
  const active = status?.alerts ?? [];
  const undecided = all.filter(awaitsApproval).slice(0, UNDECIDED_MAX);
  const open = unresolved(recent, all);
  const first = [...undecided, ...open.slice(0, FAILED_MAX), ...late.slice(0, LATE_MAX)];
  return {
    jobs: new Map(first.map((job) => [job.id, job])),
    alerts: [...active, ...overdueRuns].map(alertText),
    failed: (overview?.failedTotal ?? 0) + failed.filter((job) => job.finishedAt > since).length,
    hasRecovered: open.length === 0 && listsAllFailures(overview),
    repaired: overview?.repairedTotal ?? 0,
    late: lateTotal - (reported.length - late.length) + overdueRuns.length,
    activeAlerts: active.length,
  };
}

const listsAllFailures = (overview: Model["polled"]["overview"]): boolean =>
  overview === null || overview.failedTotal <= overview.failed.length;

/**
 * The latest failure of each recurring job, unless it was rerun or has succeeded since. A job that
 * failed because of a dependency would only repeat that failure. The success of one day of a
 * backfill does not resolve another, nor does a job that was submitted before the failure, such as
 * another one of the same batch. Schedules and flows come before jobs that a user watched fail.
 */
function unresolved(failures: readonly Job[], all: readonly Job[]): readonly Job[] {
  if (failures.length === 0) return [];
  const finished = [...failures, ...all.filter(({ state }) => state === "completed")];
  const latest = new Map<string, Job>();
  for (const job of finished.sort((a, b) => b.finishedAt - a.finishedAt)) {
    const time = isForPastTime(job) ? job.scheduledAt : "";
    const key = `${job.principal} ${job.schedule ?? ""} ${time} ${jobDisplayName(job)}`;
    const later = latest.get(key);
    const isUnrelated = later?.state === "completed" && later.submittedAt < job.finishedAt;
    if (later === undefined || (isUnrelated && job.state !== "completed")) latest.set(key, job);
  }
  const isAdHoc = ({ schedule, flow }: Job): number => Number(!schedule && flow === "");
  return [...latest.values()]
    .filter(({ state, reason }) => state !== "completed" && reason !== "dependency")
    .filter(({ newerRun }) => newerRun === undefined)
    .sort((a, b) => isAdHoc(a) - isAdHoc(b));
}
