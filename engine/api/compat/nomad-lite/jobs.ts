import { JobsService } from "../../../../proto/gen/nl/v1/jobs.ts";
import { plainSpec } from "../../../documents/jobs/plain-spec.ts";
import { err, ok } from "../../../lib/result.ts";
import { failWith, type NlError } from "../../../model/error-code.ts";
import { type JobId, mintJobId } from "../../../model/ids.ts";
import { specToMessage } from "../../../model/wire/spec-message.ts";
import { callForNumbers, callNativeApi, type NomadHandler } from "../call-api.ts";
import {
  cancelAndWait,
  cancelMessage,
  compatSpec,
  fetchJob,
  submissionError,
} from "../job-calls.ts";
import { jobIdOf, uuidOf } from "../job-uuid.ts";
import { readOutputBytes } from "../output.ts";
import { jobInfo } from "./job-info.ts";

const COMMAND_BYTES_MAX = 1_024;

export const submitNomadJob: NomadHandler<"submitJob"> = async (
  compatCall,
  { command, image = "" },
) => {
  const bytes = Buffer.byteLength(command);
  if (command.trim() === "" || bytes > COMMAND_BYTES_MAX) {
    const sentence = `command: must have 1 to ${COMMAND_BYTES_MAX} bytes, not ${bytes}`;
    return failWith("invalid_argument", sentence, "use nl submit for longer commands");
  }
  const { random, clock } = compatCall.platform;
  const jobId = mintJobId((n) => random.below(n));
  const spec = specToMessage(
    compatSpec(compatCall, { ...plainSpec(["sh", "-c", command]), image }),
  );
  const submitted = await callNativeApi(compatCall, JobsService.submitJob, { jobId, spec });
  if (!submitted.ok) return err(asTheyKnowIt(submissionError(submitted.error), jobId));
  const job = await fetchJob(compatCall, jobId);
  // The job has been submitted, even if the follow-up read fails.
  return ok({ jobId: uuidOf(jobId), createdAtMs: job.ok ? job.value.submittedAt : clock.now() });
};

export const cancelNomadJob: NomadHandler<"cancelJob"> = async (compatCall, { jobId: uuid }) => {
  const jobId = jobIdOf(uuid);
  if (!jobId.ok) return jobId;
  const stopped = await cancelAndWait(compatCall, jobId.value);
  if (stopped.ok) return ok({ success: true, message: cancelMessage(uuid, stopped.value) });
  const job =
    stopped.error.code === "already_over" ? await fetchJob(compatCall, jobId.value) : null;
  // nomad-lite documents this sentence, so scripts may match it.
  return job?.ok && job.value.finishedAt > 0
    ? failWith("already_over", `job is already ${job.value.state}`)
    : err(asTheyKnowIt(stopped.error, jobId.value));
};

export const getNomadJobStatus: NomadHandler<"getJobStatus"> = async (
  compatCall,
  { jobId: uuid },
) => {
  const jobId = jobIdOf(uuid);
  if (!jobId.ok) return jobId;
  const found = await fetchJob(compatCall, jobId.value);
  if (!found.ok) return err(asTheyKnowIt(found.error, jobId.value));
  const numbers = await callForNumbers(compatCall);
  if (!numbers.ok) return numbers;
  const job = found.value;
  const { command, ...info } = jobInfo(job, numbers.value);
  const { output, error } = await readOutputBytes(compatCall, job);
  return ok({
    ...info,
    output: output.toString(),
    error,
    executedBy: job.startedAt === 0 ? 0 : info.assignedWorker,
    exitCode: job.exitCode,
  });
};

const asTheyKnowIt = (error: NlError, jobId: JobId): NlError => ({
  ...error,
  message: error.message.replaceAll(jobId, uuidOf(jobId)),
});
