import type {
  GetOverviewRequest,
  GetOverviewResponse,
  JobBucket,
  LateJob,
} from "../../../proto/gen/nl/v1/history.ts";
import type { Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import type { ScheduleAlert } from "../../../proto/gen/nl/v1/schedules.ts";
import { utcTime } from "../../lib/time/local-time.ts";
import {
  healthMessage,
  isLongRun,
  isLongWait,
  OVERDUE_MILLIS,
  overdueTime,
  USUAL_RUNS,
} from "../../schedules/api-reports.ts";
import { SCHEDULE } from "../../schedules/state-reads.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { isCurrentFailure } from "../reruns/latest-row.ts";
import { durationOf, isArray, spansOf, waitingSince, wasLeftOut } from "./job-times.ts";
import { median } from "./median.ts";
import { Buckets, type Period } from "./period.ts";
import { isRepairedFailure } from "./repairs.ts";
import { mapInSlices, type Sliced, scanJobs } from "./slices.ts";
import { TopList } from "./top-list.ts";

export const OVERVIEW_LIMIT_MAX = 100;
const LIMIT_DEFAULT = 20;
/** The cost of a row, in records: it decodes a spec and explains a wait. */
export const ROW_RECORDS = 100;

export const listLength = (limit: number): number =>
  Math.min(limit || LIMIT_DEFAULT, OVERVIEW_LIMIT_MAX);

type Request = Omit<GetOverviewRequest, "since"> & Period;
type Late = { readonly job: Job; readonly since: number; readonly usualMillis?: number };

/** `until` is the present. `summarize` renders a job as the caller may see it, unless it was deleted. */
export function* overview(
  view: ClusterView,
  request: Request,
  summarize: (job: Job) => JobMessage | undefined,
): Sliced<GetOverviewResponse> {
  const { since, until: now } = request;
  const limit = listLength(request.limit);
  const lists = new JobLists(view, now, limit);
  const charts = new Charts(view, request);
  const longRuns = yield* findLongRuns(view, now);
  yield* scanJobs(view, (job) => {
    if (job.state === "completed") longRuns.noteCompleted(job);
    if ((job.run?.finishedAt ?? since) >= since) lists.add(job, charts.add(job));
    return true;
  });
  const { failed, running, waiting } = lists;
  const overdue = yield* longRuns.overdue(limit);
  const alerts = lateSchedules(view, now);
  const lateJob = (late: Late): LateJob | undefined => {
    const job = summarize(late.job);
    return job && { ...late, job };
  };
  return {
    since,
    until: now,
    failed: yield* rows(failed, summarize),
    failedTotal: failed.total,
    repairedTotal: lists.repairedTotal || undefined,
    running: yield* rows(running, summarize),
    runningTotal: running.total,
    waiting: yield* rows(waiting, lateJob),
    waitingTotal: waiting.total,
    overdue: yield* rows(overdue, lateJob),
    overdueTotal: overdue.total,
    lateSchedules: alerts.slice(0, limit),
    lateSchedulesTotal: alerts.length,
    buckets: charts.buckets(),
    index: view.appliedIndex,
  };
}

export function* rows<T, R>(list: TopList<T>, convert: (item: T) => R | undefined): Sliced<R[]> {
  const converted = yield* mapInSlices(list.items(), () => ROW_RECORDS, convert);
  return converted.filter((row) => row !== undefined);
}

class JobLists {
  readonly failed: TopList<Job>;
  readonly running: TopList<Job>;
  readonly waiting: TopList<Late>;
  repairedTotal = 0;
  readonly #view: ClusterView;
  readonly #now: number;

  constructor(view: ClusterView, now: number, limit: number) {
    this.failed = new TopList(limit);
    this.running = new TopList(limit);
    this.waiting = new TopList(limit);
    this.#view = view;
    this.#now = now;
  }

  add(job: Job, waitsSince: number | null): void {
    const { state, run } = job;
    const since = waitsSince ?? this.#now;
    const isLong = waitsSince !== null && isLongWait(this.#view, since, this.#now);
    if (isLong && standsForItself(this.#view, job)) {
      this.waiting.add({ job, since }, -since);
    }
    if (isElement(job)) return;
    if (isCurrentFailure(this.#view, job)) this.failed.add(job, run?.finishedAt ?? 0);
    else if (!wasLeftOut(job) && isRepairedFailure(this.#view, job)) this.repairedTotal += 1;
    if (state === "running" || state === "assigned") {
      this.running.add(job, -(run?.startedAt ?? this.#now));
    }
  }
}

/**
 * Elements queue behind each other by design, so only the first one of an array that has made no
 * progress is reported.
 */
function standsForItself(view: ClusterView, { links }: Job): boolean {
  if (links === null || links.array === "") return true;
  const elements = view.jobs.get(links.array)?.links?.elements;
  return links.index === 0 && elements?.completed === 0 && elements.failed === 0;
}

const SERIES = [
  "submitted",
  "completed",
  "failed",
  "repaired",
  "cancelled",
  "running",
  "waiting",
] as const;
type Series = (typeof SERIES)[number];

class Charts {
  readonly #view: ClusterView;
  readonly #now: number;
  readonly #series: Readonly<Record<Series, Buckets>>;

  constructor(view: ClusterView, request: Request) {
    this.#view = view;
    this.#now = request.until;
    const entries = SERIES.map((name) => [name, new Buckets(request, request.buckets)]);
    this.#series = Object.fromEntries(entries);
  }

  /** Returns since when the job has been waiting for a node, if it is. */
  add(job: Job): number | null {
    if (isArray(job) || wasLeftOut(job)) return null;
    const { state, run } = job;
    const series = this.#series;
    series.submitted.count(job.submittedAt);
    if (state === "completed" || state === "failed" || state === "cancelled") {
      series[state].count(run?.finishedAt ?? 0);
    }
    if (state === "failed" && isRepairedFailure(this.#view, job)) {
      series.repaired.count(run?.finishedAt ?? 0);
    }
    const spans = spansOf(this.#view, job, this.#now);
    for (const { kind, from, to } of spans) {
      (kind === "running" ? series.running : series.waiting).cover(from, to);
    }
    return waitingSince(job, spans);
  }

  buckets(): JobBucket[] {
    const values = new Map(SERIES.map((name) => [name, this.#series[name].values()]));
    return this.#series.submitted.values().map((submitted, at) => {
      const pick = (name: Series): number => values.get(name)?.[at] ?? 0;
      return {
        from: this.#series.submitted.startOf(at),
        submitted,
        completed: pick("completed"),
        failed: pick("failed"),
        repaired: pick("repaired") || undefined,
        cancelled: pick("cancelled"),
        running: pick("running"),
        waiting: pick("waiting"),
      };
    });
  }
}

/** The jobs that have run long enough to be overdue, and the durations of their earlier runs. */
class LongRuns {
  readonly #runs: (Late & { readonly durations: number[] })[] = [];
  readonly #durations = new Map<string, Map<string, number[]>>();
  readonly #now: number;

  constructor(now: number) {
    this.#now = now;
  }

  add(job: Job, since: number): void {
    const byName = this.#durations.get(job.principal) ?? new Map<string, number[]>();
    const durations = byName.get(job.spec.name) ?? [];
    this.#durations.set(job.principal, byName.set(job.spec.name, durations));
    this.#runs.push({ job, since, durations });
  }

  noteCompleted(job: Job): void {
    const durations = this.#durations.get(job.principal)?.get(job.spec.name);
    if (durations === undefined || durations.length === USUAL_RUNS.max || isArray(job)) return;
    durations.push(durationOf(job, 0) ?? 0);
  }

  *overdue(limit: number): Sliced<TopList<Late>> {
    const overdue = new TopList<Late>(limit);
    yield* mapInSlices(
      this.#runs.filter(({ durations }) => durations.length >= USUAL_RUNS.min),
      () => 1,
      ({ job, since, durations }) => {
        const usualMillis = median(durations) ?? 0;
        if (!isLongRun(this.#now - since, usualMillis)) return;
        overdue.add({ job, since, usualMillis }, -since);
      },
    );
    return overdue;
  }
}

function* findLongRuns(view: ClusterView, now: number): Sliced<LongRuns> {
  const longRuns = new LongRuns(now);
  yield* mapInSlices(
    [...view.nodes.keys()].flatMap((id) => view.liveAttempts(id)),
    () => 1,
    ({ jobId, startedAt }) => {
      const job = view.jobs.get(jobId);
      if (job === undefined || startedAt === null) return;
      if (now - startedAt > OVERDUE_MILLIS) longRuns.add(job, startedAt);
    },
  );
  return longRuns;
}

/** Oldest first. */
function lateSchedules(view: ClusterView, now: number): ScheduleAlert[] {
  const alerts = [...view.records(SCHEDULE).values()].flatMap((schedule) => {
    const { id } = schedule;
    const active = healthMessage(view, id).alerts;
    const nextAt = overdueTime(view, schedule, now);
    if (nextAt === null) return active;
    const detail = `the run of ${utcTime(nextAt)} has not started`;
    return [...active, { schedule: id, kind: "overdue", since: nextAt, detail }];
  });
  return alerts.sort((a, b) => a.since - b.since);
}
