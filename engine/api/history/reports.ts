import type { HistoryService } from "../../../proto/gen/nl/v1/history.ts";
import type { Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import {
  type CarriedReader,
  carriedReader,
  mayListFiles,
  scheduleRuns,
  scheduleSummaries,
} from "../../schedules/api-reports.ts";
import {
  ANY_STATE,
  isScheduleState,
  SCHEDULE_STATES,
  SCHEDULE_STATUSES,
} from "../../schedules/model-outcomes.ts";
import { SCHEDULE, unknownSchedule } from "../../schedules/state-reads.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { findFlow } from "../flows/flows.ts";
import { jobSummaryMessage } from "../jobs/job-message.ts";
import { maySeeItems, redactJob, valuesSince } from "../jobs/redact-job.ts";
import { whyWaiting } from "../jobs/why-waiting.ts";
import type { Handler, RequestOf, ResponseOf } from "../operations/handler.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readView } from "../pipeline/read.ts";
import { failedRunOf } from "../reruns/failed-run.ts";
import { latestRow, wasStoppedByTimeout } from "../reruns/latest-row.ts";
import { attention } from "./attention.ts";
import { history } from "./job-history.ts";
import { overview } from "./overview.ts";
import { DAY_MILLIS, periodOf } from "./period.ts";
import { runInSlices, type Sliced } from "./slices.ts";
import { flowTimeline, periodTimeline } from "./timeline.ts";

type Reading = {
  readonly context: ApiContext;
  readonly caller: Caller;
  readonly view: ClusterView;
  readonly now: number;
};

type Work<Req, Res> = (reading: Reading, request: Req) => Sliced<Result<Res, NlError>>;
type Report<Name extends keyof HistoryService> = Work<RequestOf<Name>, ResponseOf<Name>>;

export function inSlices<Req extends object, Res>(report: Work<Req, Res>) {
  return async (context: ApiContext, caller: Caller, request: Req) => {
    const reading = await readView(context, caller, "stale" in request && request.stale === true);
    if (!reading.ok) return reading;
    const { view } = reading.value;
    // The leader's clock may be ahead of this node's.
    const now = Math.max(context.replica.time(), view.appliedAt);
    const answer = await runInSlices(
      context,
      caller,
      report({ context, caller, view, now }, request),
    );
    return answer.ok ? answer.value : answer;
  };
}

export const getHistory: Report<"getHistory"> = function* ({ view }, request) {
  const period = periodOf(request.since, request.until || Number.POSITIVE_INFINITY);
  return period.ok ? ok(yield* history(view, { ...request, ...period.value })) : period;
};

export const getTimeline: Report<"getTimeline"> = function* ({ caller, view, now }, request) {
  if (request.flow !== "") {
    const flow = findFlow(view, caller, request.flow);
    if (!flow.ok) return flow;
    const whole = yield* flowTimeline(view, flow.value, now);
    const period = periodOf(request.since || whole.since, request.until || whole.until);
    return period.ok ? ok(redactItems({ caller, view }, { ...whole, ...period.value })) : period;
  }
  const until = Math.min(request.until || now, now);
  const [oldest] = view.jobs.values();
  const first = oldest !== undefined && oldest.submittedAt < until ? oldest.submittedAt : 0;
  const period = periodOf(request.since || Math.max(until - DAY_MILLIS, first), until);
  if (!period.ok) return period;
  const timeline = yield* periodTimeline(view, { ...request, ...period.value, now });
  return ok(redactItems({ caller, view }, timeline));
};

function redactItems(
  { caller, view }: Pick<Reading, "caller" | "view">,
  timeline: ResponseOf<"getTimeline">,
): ResponseOf<"getTimeline"> {
  const rows = timeline.rows.map((row) => {
    if (row.slowest === undefined) return row;
    const job = view.jobs.get(row.slowest.jobId as JobId);
    return job && maySeeItems({ caller, view }, job)
      ? row
      : { ...row, slowest: { ...row.slowest, item: "" } };
  });
  return { ...timeline, rows };
}

export const getOverview: Report<"getOverview"> = function* (reading, request) {
  const { view, now } = reading;
  const period = periodOf(request.since || Math.max(0, now - DAY_MILLIS), now);
  if (!period.ok) return period;
  return ok(yield* overview(view, { ...request, ...period.value }, (job) => rowOf(reading, job)));
};

export const getAttention: Report<"getAttention"> = function* (reading, { limit }) {
  const { view } = reading;
  const summarize = (job: Job): JobMessage | undefined => {
    const row = rowOf(reading, job);
    return row && { ...row, failedRun: failedRunOf(view, job) };
  };
  return ok(yield* attention(view, { limit }, summarize));
};

function rowOf({ context, caller, view }: Reading, job: Job): JobMessage | undefined {
  // The job may have changed or been deleted since the scan passed it.
  const current = view.jobs.get(job.id);
  if (current === undefined) return undefined;
  const waitingFor = whyWaiting(context).inWords(job.id);
  const row = { ...jobSummaryMessage(current, view), ...latestRow(view, current), waitingFor };
  const cause = wasStoppedByTimeout(view, current) && { detail: "the flow timed out" };
  return redactJob({ caller, view }, job, { ...row, ...cause });
}

export const listScheduleRuns: Handler<"listScheduleRuns"> = async (context, caller, request) => {
  const readValue = await carriedReader(context, caller, request.name);
  return inSlices(runsOfSchedule)(context, caller, { ...request, readValue });
};

const runsOfSchedule: Work<
  RequestOf<"listScheduleRuns"> & { readonly readValue: CarriedReader },
  ResponseOf<"listScheduleRuns">
> = function* ({ view, now, caller }, request) {
  const schedule = view.records(SCHEDULE).get(request.name);
  if (schedule === undefined) return err(unknownSchedule(request.name));
  const runs = yield* scheduleRuns(view, schedule, {
    ...request,
    now,
    valuesSince: valuesSince(caller, schedule),
    namesFiles: (run) => mayListFiles(caller, view, run),
  });
  return ok(runs);
};

export const listScheduleSummaries: Report<"listScheduleSummaries"> = function* (
  { view, now },
  request,
) {
  if (!["", ...SCHEDULE_STATUSES].includes(request.status)) {
    const hint = `use one of ${SCHEDULE_STATUSES.join(", ")}`;
    return failWith("invalid_argument", "unknown status of a schedule", hint);
  }
  const { state = ANY_STATE } = request;
  if (state !== ANY_STATE && !isScheduleState(state)) {
    const hint = `use ${ANY_STATE}, or one of ${SCHEDULE_STATES.join(", ")}`;
    return failWith("invalid_argument", "unknown state of a schedule", hint);
  }
  return ok(yield* scheduleSummaries(view, { ...request, now }));
};
