import { z } from "zod";
import { SelectionService, SelectJobsRequest } from "../../../proto/gen/nl/v1/selection.ts";
import { WORDS_MAX } from "../../model/jobs/id-words.ts";
import { JOB_STATES } from "../../model/jobs/run-facts.ts";
import { FLOW_WITH_STEPS, flowRecord, stepRecord } from "../../records/flow-record.ts";
import { JOB, jobRecord } from "../../records/job-record.ts";
import { schemaOf } from "../../records/record-schema.ts";
import { problemResponse } from "../http/problem.ts";
import { callApi, json, type RouteDeclaration, withQuery } from "../http/route.ts";
import { type Operation, read } from "../operations/declare.ts";
import { USERS } from "../operations/grants.ts";
import { selectJobs } from "./select-jobs.ts";
import { selectWord } from "./word-routes.ts";

const QUERY = z.strictObject({
  word: z.string().describe("an id, or the name of a schedule, flow or job"),
  date: z.string().optional().describe("for a schedule: a date or time, last or last-success"),
  name: z.string().default("").describe("only the steps with this name; * matches any text"),
  state: z
    .string()
    .default("")
    .describe(`only the steps in these states: ${JOB_STATES.join(", ")}`),
  cursor: z.string().default("").describe("nextCursor of the previous page"),
});

const selection = z.looseObject({
  kind: z.enum(["job", "flow", "schedule"]),
  id: z
    .string()
    .describe("the id of the job, or of the run's newest flow; empty while a run waits"),
  state: z.string().describe("the state of the job or run, with its reruns counted"),
  hasFlow: z.boolean().describe("true if id is the id of a flow"),
  hasFailedRun: z.boolean().describe("for a job: its run has failed, and has not been repaired"),
  run: schemaOf(FLOW_WITH_STEPS).nullable().describe("the run with its steps; null for a job"),
  jobs: z.array(schemaOf(JOB)).describe("the job, or the latest job of each step, newest first"),
  nextCursor: z.string().describe("empty on the last page"),
});

const route: RouteDeclaration = {
  route: "GET /v1/selection",
  summary: "Find the job, flow or scheduled run that a word means, and list its jobs",
  query: QUERY,
  response: { "application/json": selection },
  handle: withQuery(QUERY, async (call, { word, date, name, state, cursor }) => {
    const filter = { name, states: state.split(",").filter(Boolean), cursor, limit: 1_000 };
    const request = SelectJobsRequest.fromPartial({ words: [word], date, filter });
    const found = await selectWord(call, request);
    if (!found.ok) return problemResponse(found.error);
    const { target, jobs, next } = found.value;
    const { kind, id, hasFailedRun, run } = target;
    return json({
      kind,
      id,
      state: target.state,
      hasFlow: run?.hasFlow ?? false,
      hasFailedRun,
      run: run?.flow
        ? { flow: flowRecord(run.flow), steps: run.steps.map(stepRecord), index: run.index }
        : null,
      jobs: [target, ...jobs].flatMap((one) => (one.job ? jobRecord(one.job) : [])),
      nextCursor: next?.cursor ?? "",
    });
  }),
};

const ACTIONS_QUERY = z.strictObject({
  ids: z.string().min(1).describe(`up to ${WORDS_MAX} job ids, separated by commas`),
});

const actions = z.looseObject({
  id: z.string(),
  cancelIds: z.array(z.string()).describe("the unfinished jobs; empty if it has finished"),
  rerunId: z.string().describe("the job to rerun"),
  keepsElements: z.boolean().describe("rerun it with onlyFailed, to keep its completed elements"),
  flowId: z.string().describe("for a step: the newest flow of its run"),
  continuesRun: z.boolean().describe("rerunning that flow with onlyFailed would continue its run"),
  unfinishedRerunId: z.string().optional().describe("its latest rerun, which has not finished"),
  completedRerunId: z.string().optional().describe("the rerun that has repaired this job"),
});

const actionsRoute: RouteDeclaration = {
  route: "GET /v1/selection/actions",
  operationId: "getJobActions",
  summary: "Find what a cancellation or a rerun of each job applies to; unknown ids are omitted",
  query: ACTIONS_QUERY,
  response: { "application/json": z.looseObject({ jobs: z.array(actions) }) },
  handle: withQuery(ACTIONS_QUERY, async (call, { ids }) => {
    const request = SelectJobsRequest.fromPartial({ words: ids.split(","), filter: { limit: 1 } });
    const found = await callApi(call, SelectionService.selectJobs, request);
    if (!found.ok) return problemResponse(found.error);
    return json({ jobs: found.value.targets.flatMap((target) => target.actions ?? []) });
  }),
};

export const SELECTION_OPERATIONS: readonly Operation[] = [
  read(SelectionService.selectJobs, selectJobs, { roles: USERS, routes: [route, actionsRoute] }),
];
