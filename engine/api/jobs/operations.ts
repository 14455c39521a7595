import { z } from "zod";
import { CallsService } from "../../../proto/gen/nl/v1/calls.ts";
import { type HoldJobResponse, JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { ProgramsService } from "../../../proto/gen/nl/v1/programs.ts";
import { QueueService } from "../../../proto/gen/nl/v1/queue.ts";
import { JOB_STATES } from "../../model/jobs/run-facts.ts";
import { TASK_SIGNALS } from "../../model/jobs/task-signals.ts";
import { done } from "../../records/cluster-schema.ts";
import { JOB, JOB_WITH_ATTEMPTS, jobDetail, jobRecord } from "../../records/job-record.ts";
import { schemaOf } from "../../records/record-schema.ts";
import { debugJob } from "../debug/debug-job.ts";
import { count, flag, since } from "../http/input.ts";
import {
  BATCH_BYTES,
  CHUNK_BYTES,
  idempotentWrite,
  type Operation,
  read,
  servedByTransport,
  write,
} from "../operations/declare.ts";
import { OWNERS, OWNERS_ONLY, OWNERS_OR_ADMINS, SUBMITTERS, USERS } from "../operations/grants.ts";
import { elementsRoute } from "../output/elements-route.ts";
import { rerunRoute } from "../reruns/job-rerun-route.ts";
import { rerunJob } from "../reruns/rerun-job.ts";
import { cancelJob } from "./cancel-job.ts";
import { exec } from "./exec.ts";
import { execRoute } from "./exec-route.ts";
import { getJob, waitJob } from "./get-job.ts";
import { dropDeadLetters, holdJob, releaseJob } from "./hold-job.ts";
import { inputRoute } from "./input-route.ts";
import { listJobs } from "./list-jobs.ts";
import { explainJob, listQueue } from "./queue.ts";
import { removeJob } from "./remove-job.ts";
import { signalJob } from "./signal-job.ts";
import { decodeSubmission, readNewer, readSubmissions } from "./submit/submission.ts";
import { submitJob, submitJobs, submitNewer } from "./submit/submit-job.ts";
import { submitRoute } from "./submit/submit-route.ts";
import { waitAny } from "./wait-any.ts";
import { waitElements } from "./wait-elements.ts";
import { writeInput } from "./write-input.ts";

const PAGE_MAX = 1_000;
/** 1 MiB of input plus the command line. */
const EXEC_BYTES = 1024 * 1024 + 64 * 1024;

const stale = flag
  .default(false)
  .describe("read this node's local state, without a quorum; the result may be stale");
const whole = z.looseObject({
  job: schemaOf(JOB_WITH_ATTEMPTS),
  index: z.number(),
  ageMillis: z.number(),
});

type Found = ReturnType<typeof JobsService.getJob.responseDeserialize>;
const showJob = ({ job: found, index, ageMillis }: Found) => ({
  job: found === undefined ? null : jobDetail(found),
  index,
  ageMillis,
});

const held = z.looseObject({ id: z.string(), state: z.enum(JOB_STATES), reason: z.string() });
const showHeld = ({ jobId: id, ...rest }: HoldJobResponse) => ({ id, ...rest });

const queued = z.looseObject({
  id: z.string(),
  position: z
    .number()
    .describe("position among runnable jobs; 0 if the job is waiting for more than capacity"),
  waitingFor: z.string(),
});

// These decoders leave each spec encoded, because it is validated and stored as bytes.
const submitJobRpc = { ...JobsService.submitJob, requestDeserialize: decodeSubmission };
const submitJobsRpc = { ...JobsService.submitJobs, requestDeserialize: readSubmissions };
const submitNewerRpc = { ...JobsService.submitNewer, requestDeserialize: readNewer };

export const JOB_OPERATIONS: readonly Operation[] = [
  idempotentWrite(submitJobRpc, submitJob, { roles: SUBMITTERS, routes: [submitRoute] }),
  idempotentWrite(submitJobsRpc, submitJobs, { roles: SUBMITTERS, limitBytes: BATCH_BYTES }),
  servedByTransport(JobsService.submitStream, { roles: SUBMITTERS, retry: "idempotent" }),
  idempotentWrite(submitNewerRpc, submitNewer, { roles: SUBMITTERS, limitBytes: BATCH_BYTES }),
  read(JobsService.getJob, getJob, {
    roles: USERS,
    route: "GET /v1/jobs/{id}",
    summary: "Get a job",
    query: z.strictObject({ stale }),
    request: ({ id, query }) => ({ jobId: id, stale: query.stale }),
    response: whole,
    toJson: showJob,
  }),
  read(JobsService.listJobs, listJobs, {
    roles: USERS,
    route: "GET /v1/jobs",
    summary: "List jobs, newest first, with pagination",
    query: z.strictObject({
      state: z
        .string()
        .default("")
        .describe(`comma-separated list of ${JOB_STATES.join(", ")}`),
      node: z.string().default(""),
      name: z.string().default("").describe("* matches any text"),
      owner: z.string().optional().describe("the user who submitted the job"),
      label: z.string().default("").describe("comma-separated KEY=VALUE or KEY; all must match"),
      since: since.optional().describe("submitted since this time: 2h, 03:00, yesterday or a date"),
      until: since.optional().describe("submitted before this time"),
      at: since.optional().describe("jobs that ran or waited at this time"),
      command: z.string().default("").describe("text in the job's command line"),
      flow: z.string().default("").describe("jobs of the flow with this id"),
      array: z.string().default("").describe("elements of the array with this id"),
      deadLetters: flag.default(false).describe("jobs in the dead-letter queue"),
      latestRuns: flag.default(false).describe("only the latest run of each step and element"),
      limit: count(PAGE_MAX).default(100),
      cursor: z.string().default("").describe("nextCursor of the previous page"),
      stale,
    }),
    request: ({ query: { state, node, label, since = 0, until = 0, at, ...same } }) => ({
      ...same,
      states: state.split(",").filter(Boolean),
      nodeId: node,
      labels: label.split(",").filter(Boolean),
      submittedSince: since,
      submittedBefore: until,
      activeAt: at,
    }),
    response: z.looseObject({
      jobs: z.array(schemaOf(JOB)),
      nextCursor: z.string().describe("empty on the last page"),
      total: z
        .number()
        .describe(
          "total across all pages; 0 if a filtered result has several pages, which are not counted",
        ),
    }),
    toJson: ({ activeAt: _, ...page }) => ({ ...page, jobs: page.jobs.map(jobRecord) }),
  }),
  read(JobsService.waitJob, waitJob, {
    roles: USERS,
    waits: true,
    route: "GET /v1/jobs/{id}/wait",
    summary: "Wait for a job to finish; returns its current state after 30 s",
    request: ({ id }) => ({ jobId: id, stale: false }),
    response: whole,
    toJson: showJob,
  }),
  // A retry would report "already finished"; the client resolves that case itself.
  write(JobsService.cancelJob, cancelJob, {
    roles: OWNERS,
    route: "POST /v1/jobs/{id}/cancel",
    summary: "Cancel a job",
    request: ({ id }) => ({ jobId: id }),
    response: z.looseObject({ id: z.string(), state: z.enum(JOB_STATES) }),
    toJson: ({ jobId: id, state, index }) => ({ id, state, index }),
  }),
  idempotentWrite(JobsService.removeJob, removeJob, {
    roles: OWNERS,
    route: "DELETE /v1/jobs/{id}",
    summary: "Remove a finished job and its output",
    request: ({ id }) => ({ jobId: id }),
    response: z.looseObject({ id: z.string() }),
    toJson: ({ jobId: id, index }) => ({ id, index }),
  }),
  idempotentWrite(JobsService.holdJob, holdJob, {
    roles: OWNERS,
    route: "POST /v1/jobs/{id}/hold",
    summary: "Hold a pending job",
    request: ({ id }) => ({ jobId: id }),
    response: held,
    toJson: showHeld,
  }),
  idempotentWrite(JobsService.releaseJob, releaseJob, {
    roles: OWNERS,
    route: "POST /v1/jobs/{id}/release",
    summary: "Release a job that is on hold",
    request: ({ id }) => ({ jobId: id }),
    response: held,
    toJson: showHeld,
  }),
  idempotentWrite(JobsService.rerunJob, rerunJob, {
    roles: OWNERS,
    routes: [rerunRoute],
  }),
  idempotentWrite(JobsService.debugJob, debugJob, { roles: OWNERS_ONLY }),
  idempotentWrite(JobsService.dropDeadLetters, dropDeadLetters, {
    roles: OWNERS,
    limitBytes: BATCH_BYTES,
    route: "DELETE /v1/dead-letters/{id}",
    summary: "Remove a failed job from the dead-letter queue",
    request: ({ id }) => ({ jobIds: [id] }),
    response: done,
  }),
  // A job may evaluate its input, which then has the rights of an exec session.
  idempotentWrite(JobsService.writeInput, writeInput, {
    roles: OWNERS_OR_ADMINS,
    runsOn: "any",
    limitBytes: CHUNK_BYTES,
    waits: true,
    routes: [inputRoute],
  }),
  write(JobsService.signalJob, signalJob, {
    roles: OWNERS,
    runsOn: "any",
    route: "POST /v1/jobs/{id}/signal",
    summary: "Send a signal to a running job",
    body: z.strictObject({ signal: z.string().default("TERM").describe(TASK_SIGNALS.join(", ")) }),
    request: ({ id, body }) => ({ jobId: id, signal: body.signal }),
    response: z.looseObject({ id: z.string(), signal: z.string() }),
    toJson: ({ jobId: id, signal }) => ({ id, signal }),
  }),
  // An exec session can read the job's secrets.
  idempotentWrite(ProgramsService.exchange, exec, {
    roles: OWNERS_OR_ADMINS,
    runsOn: "any",
    limitBytes: EXEC_BYTES,
    waits: true,
    routes: [execRoute],
  }),
  read(CallsService.waitElements, waitElements, {
    roles: USERS,
    waits: true,
    routes: [elementsRoute],
  }),
  // REST clients use the event stream instead.
  read(CallsService.waitAny, waitAny, { roles: USERS, waits: true }),
  read(QueueService.listQueue, listQueue, {
    roles: USERS,
    route: "GET /v1/queue",
    summary: "List pending jobs in the order in which they will start",
    query: z.strictObject({
      limit: count(PAGE_MAX).default(100),
      cursor: z.string().default("").describe("nextCursor of the previous page"),
    }),
    response: z.looseObject({ jobs: z.array(queued), total: z.number(), nextCursor: z.string() }),
  }),
  read(QueueService.explainJob, explainJob, {
    roles: USERS,
    route: "GET /v1/jobs/{id}/explain",
    summary: "Explain why a job is pending, node by node",
    request: ({ id }) => ({ jobId: id }),
    response: z.looseObject({ id: z.string(), state: z.string(), waitingFor: z.string() }),
  }),
];
