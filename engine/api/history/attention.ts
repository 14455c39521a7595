import type { GetAttentionResponse, ScheduleAttention } from "../../../proto/gen/nl/v1/history.ts";
import type { Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import { failureText, healthMessage, standingFailure } from "../../schedules/api-reports.ts";
import type { ScheduledRun } from "../../schedules/state-reads.ts";
import { allJobsOf, SCHEDULE, type Schedule } from "../../schedules/state-reads.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { mayFailRun } from "./failed-jobs.ts";
import { listLength, ROW_RECORDS, rows } from "./overview.ts";
import { mapInSlices, type Sliced } from "./slices.ts";
import { TopList } from "./top-list.ts";
import { causeOfRun, unrepairedFailures } from "./unrepaired-failures.ts";

/** The cost of a schedule's state, in records. */
const SCHEDULE_RECORDS = 20;
const WORST_FIRST = ["failed", "alerting", "paused"];

type Request = { readonly limit: number };
type Finding = Omit<ScheduleAttention, "job"> & { readonly cause: Job | undefined };

/**
 * What is wrong now. `nl status`, `nl top` and the dashboard all begin with this answer.
 * `summarize` renders a job as the caller may see it, unless it was deleted.
 */
export function* attention(
  view: ClusterView,
  request: Request,
  summarize: (job: Job) => JobMessage | undefined,
): Sliced<GetAttentionResponse> {
  const limit = listLength(request.limit);
  const findings = yield* mapInSlices(
    [...view.records(SCHEDULE).values()],
    () => SCHEDULE_RECORDS,
    (schedule) => findingOf(view, schedule),
  );
  const rank = ({ state }: Finding): number => WORST_FIRST.indexOf(state);
  const schedules = findings
    .filter((finding) => finding !== undefined)
    .sort((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1));
  const pausedTotal = schedules.filter(({ state }) => state === "paused").length;
  const jobs = new TopList<Job>(limit);
  for (const job of yield* unrepairedFailures(view)) {
    jobs.add(job, job.run?.finishedAt ?? 0);
  }
  return {
    schedules: yield* mapInSlices(
      schedules.slice(0, limit),
      () => ROW_RECORDS,
      ({ cause, ...finding }) => ({ ...finding, job: cause && summarize(cause) }),
    ),
    schedulesTotal: schedules.length - pausedTotal,
    pausedTotal,
    jobs: yield* rows(jobs, summarize),
    jobsTotal: jobs.total,
    index: view.appliedIndex,
  };
}

function findingOf(view: ClusterView, schedule: Schedule): Finding | undefined {
  const { id: name, paused, pausedAt, pausedUntil, timezone } = schedule;
  const { alerts } = healthMessage(view, name);
  const common = { name, alerts, paused, pausedUntil, timezone, reason: "", cause: undefined };
  const run = standingFailure(view, schedule);
  if (run !== undefined) {
    const since = run.finishedAt ?? run.at;
    return {
      ...common,
      state: "failed",
      reason: failureText(view, run),
      since,
      cause: causeOf(view, run),
    };
  }
  if (alerts.length > 0) {
    return { ...common, state: "alerting", since: Math.min(...alerts.map(({ since }) => since)) };
  }
  return paused ? { ...common, state: "paused", since: pausedAt } : undefined;
}

function causeOf(view: ClusterView, run: ScheduledRun): Job | undefined {
  const jobs = allJobsOf(view, run).filter((job) => mayFailRun(view, job));
  return causeOfRun(view, flowById(view, run.flowId), jobs.toReversed());
}
