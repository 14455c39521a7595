import { z } from "zod";
import { HistoryService } from "../../../proto/gen/nl/v1/history.ts";
import { LIMITS } from "../../model/limits.ts";
import { CHANGES, changesRecord, HISTORY, historyRecord } from "../../records/history-record.ts";
import {
  ATTENTION,
  attentionRecord,
  OVERVIEW,
  overviewRecord,
} from "../../records/overview-record.ts";
import { schemaOf } from "../../records/record-schema.ts";
import {
  SCHEDULE_RUNS,
  SCHEDULE_SUMMARIES,
  scheduleRunsRecord,
  scheduleSummariesRecord,
} from "../../records/schedule-runs-record.ts";
import { TIMELINE, timelineRecord } from "../../records/timeline-record.ts";
import { SCHEDULE_RUNS_MAX } from "../../schedules/api-reports.ts";
import { getChanges } from "../changes/get-changes.ts";
import { count, flag, since } from "../http/input.ts";
import { type Operation, read } from "../operations/declare.ts";
import { USERS } from "../operations/grants.ts";
import { HISTORY_LIMIT_MAX } from "./job-history.ts";
import { OVERVIEW_LIMIT_MAX } from "./overview.ts";
import { BUCKETS_MAX } from "./period.ts";
import {
  getAttention,
  getHistory,
  getOverview,
  getTimeline,
  inSlices,
  listScheduleRuns,
  listScheduleSummaries,
} from "./reports.ts";
import { TIMELINE_ROWS_MAX } from "./timeline.ts";

const text = z.string().default("");
const time = since.default(0);
const buckets = count(BUCKETS_MAX).default(0).describe("the number of intervals; 96 by default");

export const HISTORY_OPERATIONS: readonly Operation[] = [
  // These summarize only what `Jobs.ListJobs` and `Jobs.GetJob` show to every user.
  read(HistoryService.getHistory, inSlices(getHistory), {
    roles: USERS,
    route: "GET /v1/history",
    summary: "Get the statistics of a job name, or the slowest, most failing and flaky jobs",
    query: z.strictObject({
      name: text.describe("a job, flow or schedule; * matches any text"),
      since: time.describe("submitted since this time: 2h, 03:00, yesterday or a date"),
      until: time.describe("submitted before this time"),
      limit: count(HISTORY_LIMIT_MAX).default(0).describe("the length of each list"),
    }),
    response: schemaOf(HISTORY),
    toJson: historyRecord,
  }),
  read(HistoryService.getChanges, getChanges, {
    roles: USERS,
    route: "GET /v1/changes",
    summary: "Get what changed between a failed job or flow and its last success",
    query: z.strictObject({
      job: text.describe("a job id"),
      flow: text.describe("instead of a job: a flow id or name"),
    }),
    request: ({ query: { job, flow } }) => ({ jobIds: job === "" ? [] : [job], flow }),
    response: schemaOf(CHANGES),
    toJson: changesRecord,
  }),
  read(HistoryService.getTimeline, inSlices(getTimeline), {
    roles: USERS,
    route: "GET /v1/timeline",
    summary: "Get the times at which jobs waited and ran, in a period or in one flow",
    query: z.strictObject({
      flow: text.describe("a flow id or name"),
      since: time.describe("2h, 03:00, yesterday or a date; a day before until by default"),
      until: time.describe("now by default"),
      name: text.describe("without a flow: a job name; * matches any text"),
      node: text.describe("without a flow: a node"),
      limit: count(TIMELINE_ROWS_MAX).default(0).describe("without a flow: the number of rows"),
      foldArrays: flag.default(false).describe("without a flow: one row for each array"),
      buckets,
    }),
    request: ({ query: { node, ...query } }) => ({ ...query, nodeId: node }),
    response: schemaOf(TIMELINE),
    toJson: timelineRecord,
  }),
  read(HistoryService.getOverview, inSlices(getOverview), {
    roles: USERS,
    route: "GET /v1/overview",
    summary: "Get the failed, late and running jobs, and job counts over time",
    query: z.strictObject({
      since: time.describe("2h, 03:00, yesterday or a date; a day ago by default"),
      limit: count(OVERVIEW_LIMIT_MAX).default(0).describe("the length of each list"),
      buckets,
    }),
    response: schemaOf(OVERVIEW),
    toJson: overviewRecord,
  }),
  read(HistoryService.getAttention, inSlices(getAttention), {
    roles: USERS,
    route: "GET /v1/attention",
    summary: "Get the schedules and jobs that need attention now, and the paused schedules",
    query: z.strictObject({
      limit: count(OVERVIEW_LIMIT_MAX).default(0).describe("the length of each list"),
    }),
    request: ({ query }) => ({ ...query, stale: false }),
    response: schemaOf(ATTENTION),
    toJson: attentionRecord,
  }),
  read(HistoryService.listScheduleRuns, listScheduleRuns, {
    roles: USERS,
    route: "GET /v1/schedules/{id}/runs",
    summary: "List the latest runs of a schedule, with the duration of each step",
    query: z.strictObject({
      limit: count(SCHEDULE_RUNS_MAX).default(0).describe("the number of runs; 30 by default"),
      before: time.describe("only scheduled times before this one"),
    }),
    request: ({ id, query }) => ({ ...query, name: id }),
    response: schemaOf(SCHEDULE_RUNS),
    toJson: scheduleRunsRecord,
  }),
  read(HistoryService.listScheduleSummaries, inSlices(listScheduleSummaries), {
    roles: USERS,
    route: "GET /v1/schedule-summaries",
    summary: "List schedules with a status, their last day and their next day; problems first",
    query: z.strictObject({
      limit: count(LIMITS.schedules).default(0).describe("the number of schedules; 100 by default"),
      search: z
        .string()
        .max(200)
        .default("")
        .describe("words in the name, owner, team or description"),
      status: text.describe("only schedules with this status, such as failed"),
      state: z
        .string()
        .optional()
        .describe("only schedules in this state, or any; orders and counts them by state"),
    }),
    response: schemaOf(SCHEDULE_SUMMARIES),
    toJson: scheduleSummariesRecord,
  }),
];
