import { z } from "zod";
import { type HoldJobResponse, JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { JOB_STATES } from "../../model/run-facts.ts";
import { TASK_SIGNALS } from "../../model/task-signals.ts";
import { done } from "../../records/cluster-schema.ts";
import { jobDetail, jobRecord } from "../../records/job-record.ts";
import { job, jobWithAttempts } from "../../records/job-schema.ts";
import { count, flag, ownId, since } from "../http/input.ts";
import { IDEMPOTENCY_KEY, type Route, translated } from "../http/route.ts";
import { outputRoute } from "../output/output-route.ts";
import { execRoute } from "./exec-route.ts";
import { inputRoute } from "./input-route.ts";
import { submitRoute } from "./submit/submit-route.ts";

const PAGE_MAX = 1_000;

const stale = flag
  .default(false)
  .describe("read this node's local state, without a quorum; the result may be stale");
const whole = z.looseObject({ job: jobWithAttempts, index: z.number(), ageMillis: z.number() });

type Found = ReturnType<typeof JobsService.getJob.responseDeserialize>;
const showJob = ({ job: found, index, ageMillis }: Found) => ({
  job: found === undefined ? null : jobDetail(found),
  index,
  ageMillis,
});

const held = z.looseObject({ id: z.string(), state: z.enum(JOB_STATES), reason: z.string() });
const showHeld = ({ jobId: id, ...rest }: HoldJobResponse) => ({ id, ...rest });

export const JOB_ROUTES: readonly Route[] = [
  submitRoute,
  translated(JobsService.listJobs, {
    summary: "List jobs, newest first, with pagination",
    query: z.strictObject({
      state: z
        .string()
        .default("")
        .describe(`comma-separated list of ${JOB_STATES.join(", ")}`),
      node: z.string().default(""),
      name: z.string().default("").describe("* matches any text"),
      label: z.string().default("").describe("comma-separated KEY=VALUE or KEY; all must match"),
      since: since.optional().describe("submitted since this time: 2h, 03:00, yesterday or a date"),
      until: since.optional().describe("submitted before this time"),
      at: since.optional().describe("jobs that ran or waited at this time"),
      command: z.string().default("").describe("text in the job's command line"),
      flow: z.string().default("").describe("jobs of the flow with this id"),
      array: z.string().default("").describe("elements of the array with this id"),
      deadLetters: flag.default(false).describe("jobs in the dead-letter queue"),
      limit: count(PAGE_MAX).default(100),
      cursor: z.string().default("").describe("nextCursor of the previous page"),
      stale,
    }),
    request: ({ query }) => ({
      states: query.state.split(",").filter(Boolean),
      nodeId: query.node,
      name: query.name,
      limit: query.limit,
      cursor: query.cursor,
      stale: query.stale,
      labels: query.label.split(",").filter(Boolean),
      submittedSince: query.since ?? 0,
      submittedBefore: query.until ?? 0,
      activeAt: query.at,
      command: query.command,
      flow: query.flow,
      array: query.array,
      deadLetters: query.deadLetters,
    }),
    answer: z.looseObject({
      jobs: z.array(job),
      nextCursor: z.string().describe("empty on the last page"),
      total: z
        .number()
        .describe(
          "total across all pages; 0 if a filtered result has several pages, which are not counted",
        ),
    }),
    show: ({ activeAt: _, ...page }) => ({ ...page, jobs: page.jobs.map(jobRecord) }),
  }),
  translated(JobsService.getJob, {
    summary: "Get a job",
    query: z.strictObject({ stale }),
    request: ({ id, query }) => ({ jobId: id, stale: query.stale }),
    answer: whole,
    show: showJob,
  }),
  translated(JobsService.waitJob, {
    summary: "Wait for a job to finish; returns its current state after 30 s",
    request: ({ id }) => ({ jobId: id, stale: false }),
    answer: whole,
    show: showJob,
  }),
  translated(JobsService.cancelJob, {
    summary: "Cancel a job",
    request: ({ id }) => ({ jobId: id }),
    answer: z.looseObject({ id: z.string(), state: z.enum(JOB_STATES) }),
    show: ({ jobId: id, state, index }) => ({ id, state, index }),
  }),
  translated(JobsService.signalJob, {
    summary: "Send a signal to a running job",
    body: z.strictObject({ signal: z.string().default("TERM").describe(TASK_SIGNALS.join(", ")) }),
    request: ({ id, body }) => ({ jobId: id, signal: body.signal }),
    answer: z.looseObject({ id: z.string(), signal: z.string() }),
    show: ({ jobId: id, signal }) => ({ id, signal }),
  }),
  translated(JobsService.removeJob, {
    summary: "Remove a finished job and its output",
    request: ({ id }) => ({ jobId: id }),
    answer: z.looseObject({ id: z.string() }),
    show: ({ jobId: id, index }) => ({ id, index }),
  }),
  translated(JobsService.holdJob, {
    summary: "Hold a pending job",
    request: ({ id }) => ({ jobId: id }),
    answer: held,
    show: showHeld,
  }),
  translated(JobsService.releaseJob, {
    summary: "Release a held job",
    request: ({ id }) => ({ jobId: id }),
    answer: held,
    show: showHeld,
  }),
  translated(JobsService.rerunJob, {
    summary: "Rerun a job under a new id",
    header: IDEMPOTENCY_KEY,
    body: z.strictObject({
      id: ownId
        .optional()
        .describe("id of the new job; reuse it, or an idempotency key, to retry safely"),
      onlyFailed: flag
        .default(false)
        .describe("for an array, rerun only the elements that did not complete"),
    }),
    request: ({ id, body, newId }) => ({
      jobId: id,
      newJobId: body.id ?? newId,
      onlyFailed: body.onlyFailed,
      spec: undefined,
    }),
    answer: z.looseObject({ id: z.string(), existed: z.boolean() }),
    show: ({ jobId: id, ...rest }) => ({ id, ...rest }),
  }),
  translated(JobsService.dropDeadLetters, {
    summary: "Remove a failed job from the dead-letter queue",
    request: ({ id }) => ({ jobIds: [id] }),
    answer: done,
    show: (response) => response,
  }),
  outputRoute,
  inputRoute,
  execRoute,
];
