import type {
  CancelJobRequest,
  CancelJobResponse,
  GetJobStatusRequest,
  GetJobStatusResponse,
  SubmitJobRequest,
  SubmitJobResponse,
} from "../../../../proto/gen/compat/nomad_lite.ts";
import { type Job, JobsService } from "../../../../proto/gen/nl/v1/jobs.ts";
import { plainSpec } from "../../../documents/jobs/plain-spec.ts";
import { err, ok, type Result } from "../../../lib/result.ts";
import { type NlError, nlError } from "../../../model/error-code.ts";
import { type JobId, mintJobId } from "../../../model/ids.ts";
import { specToMessage } from "../../../model/wire/spec-message.ts";
import { unknownJob } from "../../pipeline/errors.ts";
import { type CompatCall, callApi, callForNumbers } from "../call-api.ts";
import { jobIdOf, uuidOf } from "../job-uuid.ts";
import { readBoth } from "../output.ts";
import { jobInfo } from "./job-info.ts";

const COMMAND_BYTES_MAX = 1_024;

export async function submitJob(
  compatCall: CompatCall,
  { command, image = "" }: SubmitJobRequest,
): Promise<Result<SubmitJobResponse, NlError>> {
  const bytes = Buffer.byteLength(command);
  if (command.trim() === "" || bytes > COMMAND_BYTES_MAX) {
    const sentence = `command: must have 1 to ${COMMAND_BYTES_MAX} bytes, not ${bytes}`;
    return err(nlError("invalid_argument", sentence, "use nl submit for longer commands"));
  }
  const { random, clock } = compatCall.platform;
  const jobId = mintJobId((n) => random.below(n));
  const spec = specToMessage({ ...plainSpec(["sh", "-c", command]), image });
  const submitted = await callApi(compatCall, JobsService.submitJob, { jobId, spec });
  if (!submitted.ok) return submitted;
  const job = await askJob(compatCall, jobId);
  // The job has been submitted, even if the follow-up read fails.
  return ok({ jobId: uuidOf(jobId), createdAtMs: job.ok ? job.value.submittedAt : clock.now() });
}

export async function cancelJob(
  compatCall: CompatCall,
  { jobId: uuid }: CancelJobRequest,
): Promise<Result<CancelJobResponse, NlError>> {
  const jobId = jobIdOf(uuid);
  if (!jobId.ok) return jobId;
  const cancelled = await callApi(compatCall, JobsService.cancelJob, { jobId: jobId.value });
  if (!cancelled.ok) return err(asTheyKnowIt(cancelled.error, jobId.value));
  const { state } = cancelled.value;
  const message = state === "cancelled" ? "the job is cancelled" : "the job is told to end";
  return ok({ success: true, message });
}

export async function getJobStatus(
  compatCall: CompatCall,
  { jobId: uuid }: GetJobStatusRequest,
): Promise<Result<GetJobStatusResponse, NlError>> {
  const jobId = jobIdOf(uuid);
  if (!jobId.ok) return jobId;
  const found = await askJob(compatCall, jobId.value);
  if (!found.ok) return err(asTheyKnowIt(found.error, jobId.value));
  const numbers = await callForNumbers(compatCall);
  if (!numbers.ok) return numbers;
  const job = found.value;
  const { command, ...info } = jobInfo(job, numbers.value);
  return ok({
    ...info,
    ...(await readBoth(compatCall, job)),
    executedBy: job.startedAt === 0 ? 0 : info.assignedWorker,
    exitCode: job.exitCode,
  });
}

async function askJob(compatCall: CompatCall, jobId: JobId): Promise<Result<Job, NlError>> {
  const found = await callApi(compatCall, JobsService.getJob, { jobId, stale: false });
  if (!found.ok) return found;
  return found.value.job === undefined ? err(unknownJob(jobId)) : ok(found.value.job);
}

const asTheyKnowIt = (error: NlError, jobId: JobId): NlError => ({
  ...error,
  message: error.message.replaceAll(jobId, uuidOf(jobId)),
});
