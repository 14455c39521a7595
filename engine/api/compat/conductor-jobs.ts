import type {
  CancelJobRequest,
  CancelJobResponse,
  GetJobStatusRequest,
  GetJobStatusResponse,
  ListDLQRequest,
  ListDLQResponse,
  ListJobsRequest,
  ListJobsResponse,
  RetryFromDLQRequest,
  RetryFromDLQResponse,
  SubmitJobRequest,
  SubmitJobResponse,
} from "../../../proto/gen/compat/conductor.ts";
import {
  type Job,
  JobsService,
  ListJobsRequest as ListNlJobs,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { fromFailure, type NlError, nlError } from "../../lib/error-code.ts";
import { type JobId, mintJobId } from "../../lib/ids.ts";
import { type JobSpec, levelOfSpec } from "../../lib/job-spec.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { specToMessage } from "../../lib/spec-message.ts";
import { VERSION_LABEL } from "../../lib/template-labels.ts";
import { unknownJob } from "../refusals.ts";
import { specByType } from "../spec-by-type.ts";
import { type Asking, ask } from "./asking.ts";
import { theirJob, theirJobWithResult, theirPriority } from "./conductor-job.ts";

const RETRIES_MAX = 1_000;

/** Their types are templates, their payload is the payload of one. */
export async function submitJob(
  asking: Asking,
  request: SubmitJobRequest,
): Promise<Result<SubmitJobResponse, NlError>> {
  const { type, payload, priority, maxRetries, timeoutSeconds } = request;
  const typed = { name: type, parameters: {}, payload };
  const spec = await specByType((rpc, asked) => ask(asking, rpc, asked), typed);
  if (!spec.ok) return spec;
  const count = Math.min(Math.max(maxRetries, 0), RETRIES_MAX);
  const jobId = await submit(asking, {
    ...spec.value,
    network: networkOf(spec.value),
    priority: theirPriority(priority),
    retries: { ...spec.value.retries, count },
    timeoutMillis: timeoutSeconds > 0 ? timeoutSeconds * 1_000 : spec.value.timeoutMillis,
  });
  if (!jobId.ok) return jobId;
  // The status of the call, not of the job: their client takes anything else for a failure.
  return ok({ jobId: jobId.value, status: "success", message: "the job is submitted" });
}

/** Their client has no `--network`, and a built-in type that is given a URL needs one. */
function networkOf({ network, labels, env }: JobSpec): JobSpec["network"] {
  const fetchesUrl = labels[VERSION_LABEL] === "nl" && (env["NL_PARAM_url"] ?? "") !== "";
  return fetchesUrl ? "bridge" : network;
}

async function submit(asking: Asking, spec: JobSpec): Promise<Result<JobId, NlError>> {
  const jobId = mintJobId((n) => asking.platform.random.below(n));
  const jobs = [{ jobId, spec: specToMessage(spec) }];
  const request = { jobs, featureLevel: levelOfSpec(spec) };
  const submitted = await ask(asking, JobsService.submitNewer, request);
  if (!submitted.ok) return submitted;
  const failure = submitted.value.outcomes[0]?.failure;
  return failure === undefined ? ok(jobId) : err(fromFailure(failure));
}

export async function getJobStatus(
  asking: Asking,
  { jobId }: GetJobStatusRequest,
): Promise<Result<GetJobStatusResponse, NlError>> {
  const job = await askJob(asking, jobId);
  return job.ok ? ok({ job: await theirJobWithResult(asking, job.value) }) : job;
}

export async function cancelJob(
  asking: Asking,
  { jobId }: CancelJobRequest,
): Promise<Result<CancelJobResponse, NlError>> {
  const cancelled = await ask(asking, JobsService.cancelJob, { jobId });
  if (!cancelled.ok) return cancelled;
  const isOver = cancelled.value.state === "cancelled";
  return ok({ success: true, message: isOver ? "the job is cancelled" : "the job is told to end" });
}

export async function listJobs(
  asking: Asking,
  { statusFilter, ...page }: ListJobsRequest,
): Promise<Result<ListJobsResponse, NlError>> {
  const states = statusFilter === "" ? [] : [statusFilter];
  return listPart(asking, { ...page, states, deadLetters: false });
}

export const listDlq = (
  asking: Asking,
  page: ListDLQRequest,
): Promise<Result<ListDLQResponse, NlError>> =>
  listPart(asking, { ...page, states: [], deadLetters: true });

/** The same once more, as a job of its own: how the first one ended stays known. */
export async function retryFromDlq(
  asking: Asking,
  { jobId }: RetryFromDLQRequest,
): Promise<Result<RetryFromDLQResponse, NlError>> {
  const found = await askJob(asking, jobId);
  if (!found.ok) return found;
  const { state } = found.value;
  if (state !== "failed") {
    return err(nlError("wrong_state", `job ${jobId} is ${state}: only what failed is tried again`));
  }
  const newJobId = mintJobId((n) => asking.platform.random.below(n));
  const request = { jobId, newJobId, spec: undefined, onlyFailed: false };
  const again = await ask(asking, JobsService.rerunJob, request);
  if (!again.ok) return again;
  return ok({ success: true, message: `it runs again as ${newJobId}` });
}

async function askJob(asking: Asking, jobId: string): Promise<Result<Job, NlError>> {
  const found = await ask(asking, JobsService.getJob, { jobId, stale: false });
  if (!found.ok) return found;
  return found.value.job === undefined ? err(unknownJob(jobId)) : ok(found.value.job);
}

const PAGE_MAX = 1_000;
/** What stands before the offset is read as well. */
const READ_MAX = 20_000;

async function listPart(
  asking: Asking,
  asked: {
    readonly states: string[];
    readonly deadLetters: boolean;
    readonly limit: number;
    readonly offset: number;
  },
): Promise<Result<ListJobsResponse, NlError>> {
  const offset = Math.max(asked.offset, 0);
  // Their SDK filters and counts on its side, with a limit of 0 (all) or 10,000.
  const limit = asked.limit > 0 ? asked.limit : Math.max(READ_MAX - offset, 1);
  if (offset + limit > READ_MAX) {
    const sentence = `offset: at most ${READ_MAX} jobs are read`;
    return err(nlError("invalid_argument", sentence, "all of them: nl ps"));
  }
  const jobs: Job[] = [];
  let [cursor, total] = ["", 0];
  do {
    const request = ListNlJobs.fromPartial({
      ...{ states: asked.states, deadLetters: asked.deadLetters, cursor },
      limit: Math.min(offset + limit - jobs.length, PAGE_MAX),
    });
    const page = await ask(asking, JobsService.listJobs, request);
    if (!page.ok) return page;
    jobs.push(...page.value.jobs);
    cursor = page.value.nextCursor;
    total = page.value.total;
  } while (cursor !== "" && jobs.length < offset + limit);
  return ok({ jobs: jobs.slice(offset).map(theirJob), total });
}
