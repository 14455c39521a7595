import type { ListJobsResponse, SubmitJobRequest } from "../../../../proto/gen/compat/conductor.ts";
import {
  type Job,
  JobsService,
  ListJobsRequest as ListNlJobs,
} from "../../../../proto/gen/nl/v1/jobs.ts";
import { err, ok, type Result } from "../../../lib/result.ts";
import { failWith, fromFailure, type NlError } from "../../../model/error-code.ts";
import { FEATURE_LEVEL } from "../../../model/feature-level.ts";
import { type JobId, mintJobId } from "../../../model/ids.ts";
import { levelOfSpec } from "../../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { TYPE_LABEL, VERSION_LABEL } from "../../../model/jobs/template-labels.ts";
import { specFromMessage, specToMessage } from "../../../model/wire/spec-message.ts";
import { specByType } from "../../templates/spec-by-type.ts";
import { type CompatCall, type ConductorHandler, callNativeApi } from "../call-api.ts";
import {
  cancelAndWait,
  cancelMessage,
  compatSpec,
  fetchJob,
  submissionError,
} from "../job-calls.ts";
import { conductorJob, conductorJobWithResult, conductorPriority, referencedJob } from "./job.ts";

const RETRIES_MAX = 1_000;

/** A Conductor job type maps to a template, and its payload to the template's payload. */
export const submitConductorJob: ConductorHandler<"submitJob"> = async (compatCall, request) => {
  // Otherwise the caller would be denied the first step, which is to render a template.
  const denial = await compatCall.api.reject(compatCall.caller, JobsService.submitJob.path);
  if (denial !== null) return err(denial);
  if (request.type === "") {
    return failWith("invalid_argument", "type: is required", "list types with nl template ls");
  }
  const original = referencedJob(request.payload);
  const jobId = await (original === null
    ? submitTyped(compatCall, request)
    : submitAgain(compatCall, original, request));
  if (!jobId.ok) return err(submissionError(jobId.error));
  // This is the status of the call, not of the job: the client treats any other value as a failure.
  return ok({ jobId: jobId.value, status: "success", message: "the job is submitted" });
};

async function submitTyped(
  compatCall: CompatCall,
  request: SubmitJobRequest,
): Promise<Result<JobId, NlError>> {
  const typed = { name: request.type, parameters: {}, payload: request.payload };
  const spec = await specByType((rpc, request) => callNativeApi(compatCall, rpc, request), typed);
  if (!spec.ok) return spec;
  return submit(
    compatCall,
    withOptions({ ...spec.value, network: networkOf(spec.value) }, request),
  );
}

/** A rerun with changes, which only the job's owner may request. */
async function submitAgain(
  compatCall: CompatCall,
  jobId: string,
  request: SubmitJobRequest,
): Promise<Result<JobId, NlError>> {
  const found = await fetchJob(compatCall, jobId);
  if (!found.ok) return found;
  const message = found.value.spec;
  if (message?.labels[TYPE_LABEL] !== request.type) {
    const sentence = `payload: refers to job ${jobId}, which is not of type ${request.type}`;
    return failWith("invalid_argument", sentence, "send the payload itself");
  }
  const before = specFromMessage(message);
  if (!before.ok) return failWith("invalid_spec", before.error);
  const spec = specToMessage(compatSpec(compatCall, withOptions(before.value, request)));
  const newJobId = mintJobId((n) => compatCall.platform.random.below(n));
  const rerun = { jobId, newJobId, spec, onlyFailed: false, clientLevel: FEATURE_LEVEL };
  const again = await callNativeApi(compatCall, JobsService.rerunJob, rerun);
  return again.ok ? ok(newJobId) : again;
}

const withOptions = (
  spec: JobSpec,
  { priority, maxRetries, timeoutSeconds }: SubmitJobRequest,
): JobSpec => ({
  ...spec,
  priority: conductorPriority(priority),
  retries: { ...spec.retries, count: Math.min(Math.max(maxRetries, 0), RETRIES_MAX) },
  timeoutMillis: timeoutSeconds > 0 ? timeoutSeconds * 1_000 : spec.timeoutMillis,
});

/** The Conductor client has no `--network`, but a built-in type that fetches a URL needs one. */
function networkOf({ network, labels, env }: JobSpec): JobSpec["network"] {
  const fetchesUrl = labels[VERSION_LABEL] === "nl" && (env["NL_PARAM_url"] ?? "") !== "";
  return fetchesUrl ? "bridge" : network;
}

async function submit(compatCall: CompatCall, spec: JobSpec): Promise<Result<JobId, NlError>> {
  const jobId = mintJobId((n) => compatCall.platform.random.below(n));
  const jobs = [{ jobId, spec: specToMessage(compatSpec(compatCall, spec)) }];
  const request = { jobs, featureLevel: levelOfSpec(spec) };
  const submitted = await callNativeApi(compatCall, JobsService.submitNewer, request);
  if (!submitted.ok) return submitted;
  const failure = submitted.value.outcomes[0]?.failure;
  return failure === undefined ? ok(jobId) : err(fromFailure(failure));
}

export const getConductorJobStatus: ConductorHandler<"getJobStatus"> = async (
  compatCall,
  { jobId },
) => {
  const job = await fetchJob(compatCall, jobId);
  return job.ok ? ok({ job: await conductorJobWithResult(compatCall, job.value) }) : job;
};

export const cancelConductorJob: ConductorHandler<"cancelJob"> = async (compatCall, { jobId }) => {
  const stopped = await cancelAndWait(compatCall, jobId);
  return stopped.ok ? ok({ success: true, message: cancelMessage(jobId, stopped.value) }) : stopped;
};

export const listConductorJobs: ConductorHandler<"listJobs"> = async (
  compatCall,
  { statusFilter, ...page },
) => {
  const states = statusFilter === "" ? [] : [statusFilter];
  return listPart(compatCall, { ...page, states, deadLetters: false });
};

export const listDlq: ConductorHandler<"listDlq"> = (compatCall, page) =>
  listPart(compatCall, { ...page, states: [], deadLetters: true });

/** Reruns the job under a new id, so that the result of the original is kept. */
export const retryFromDlq: ConductorHandler<"retryFromDlq"> = async (compatCall, { jobId }) => {
  const found = await fetchJob(compatCall, jobId);
  if (!found.ok) return found;
  const { state } = found.value;
  if (state !== "failed") {
    return failWith("wrong_state", `job ${jobId} is ${state}: only failed jobs can be retried`);
  }
  const newJobId = mintJobId((n) => compatCall.platform.random.below(n));
  const request = { jobId, newJobId, spec: undefined, onlyFailed: false };
  const again = await callNativeApi(compatCall, JobsService.rerunJob, request);
  if (!again.ok) return err(submissionError(again.error));
  return ok({ success: true, message: `it runs again as ${newJobId}` });
};

const PAGE_MAX = 1_000;
/** The jobs before the offset are read too. */
const READ_MAX = 20_000;

async function listPart(
  compatCall: CompatCall,
  requested: {
    readonly states: string[];
    readonly deadLetters: boolean;
    readonly limit: number;
    readonly offset: number;
  },
): Promise<Result<ListJobsResponse, NlError>> {
  const offset = Math.max(requested.offset, 0);
  // The Conductor SDK filters and counts on the client, with a limit of 0 (all) or 10,000.
  const limit = requested.limit > 0 ? requested.limit : Math.max(READ_MAX - offset, 1);
  if (offset + limit > READ_MAX) {
    const sentence = `offset: at most ${READ_MAX} jobs can be listed`;
    return failWith("invalid_argument", sentence, "to list all jobs, use nl ps");
  }
  const jobs: Job[] = [];
  let [cursor, total] = ["", 0];
  do {
    const request = ListNlJobs.fromPartial({
      states: requested.states,
      deadLetters: requested.deadLetters,
      cursor,
      limit: Math.min(offset + limit - jobs.length, PAGE_MAX),
    });
    const page = await callNativeApi(compatCall, JobsService.listJobs, request);
    if (!page.ok) return page;
    jobs.push(...page.value.jobs);
    cursor = page.value.nextCursor;
    total = page.value.total;
  } while (cursor !== "" && jobs.length < offset + limit);
  return ok({ jobs: jobs.slice(offset).map(conductorJob), total });
}
