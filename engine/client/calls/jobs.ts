import { CallsService, type WaitElementsRequest } from "../../../proto/gen/nl/v1/calls.ts";
import {
  type CancelJobResponse,
  type DebugJobRequest,
  JobsService,
  type PlanUploadRequest,
  PutUploadRequest,
  type SubmitJobResponse,
  WriteInputRequest,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { bulkEncoder } from "../../lib/bytes/bulk-encoder.ts";
import { err, ok } from "../../lib/result.ts";
import { OLDEST_LEVEL } from "../../model/feature-level.ts";
import { outcomeError } from "../call-error.ts";
import type { CallResult, ExecProgram, JobSelection, Selector, Submission } from "../client.ts";
import { levelOf, SUBMIT_JOB, submissionBytes } from "../submission-bytes.ts";
import { submitBatches } from "../submit-batches.ts";
import type { UnaryCalls } from "../unary-calls.ts";
import { runExec } from "./exec.ts";
import { listJobs } from "./list-jobs.ts";
import { selectJobs } from "./select-jobs.ts";

export type JobCalls = ReturnType<typeof jobCalls>;

const WRITE_INPUT = {
  ...JobsService.writeInput,
  requestSerialize: bulkEncoder(WriteInputRequest),
};

const PUT_UPLOAD = { ...JobsService.putUpload, requestSerialize: bulkEncoder(PutUploadRequest) };

export function jobCalls(calls: UnaryCalls) {
  return {
    submitJob: async (submission: Submission) => {
      if (levelOf(submission) > OLDEST_LEVEL) return submitOne(calls, submission);
      const bytes = submissionBytes(submission);
      return bytes.ok ? calls.call(SUBMIT_JOB, bytes.value) : bytes;
    },
    /** Whether the cluster has a feature level. Every call needs that level, so this costs none. */
    hasLevel: async (level: number) => {
      const error = await calls.levels.require(OLDEST_LEVEL);
      return error === null ? ok(calls.levels.has(level)) : err(error);
    },
    /** Returns the outcomes in the order of the submissions. */
    submitJobs: (submissions: readonly Submission[]) => submitBatches(calls, submissions),
    /** `jobId` is a full id, or a unique prefix of at least four characters. */
    getJob: (jobId: string, options?: { readonly stale?: boolean }) =>
      calls.call(JobsService.getJob, { jobId, stale: options?.stale ?? false }),
    listJobs: (request: JobSelection) => listJobs(calls, request),
    /** What words and a filter mean: jobs, a flow or a scheduled run. Pass `next` on as the filter. */
    selectJobs: (selector: Selector) => selectJobs(calls, selector),
    /** The next finished elements of an array. Pass `next` and `open` on to the following call. */
    waitElements: (request: WaitElementsRequest, signal: AbortSignal) =>
      // As for a stream of output, the feature level is not read first.
      calls.call(CallsService.waitElements, request, { signal, level: 0 }),
    cancelJob: (jobId: string) => cancelJob(calls, jobId),
    /** Submits an idle copy of a finished job for `runProgram`. `writeInput` keeps it alive. */
    debugJob: (request: DebugJobRequest) => calls.call(JobsService.debugJob, request),
    /**
     * Sends a signal such as HUP or USR1 to a running job. Never sent twice, because it is not
     * idempotent.
     */
    signalJob: (jobId: string, signal: string) =>
      calls.call(JobsService.signalJob, { jobId, signal }),
    /** Runs a command in a running job's sandbox and returns its exit code. */
    runProgram: (program: ExecProgram) => runExec(calls, program),
    /** Sends one chunk of an upload. The response has the offset of the next chunk. */
    putUpload: (chunk: PutUploadRequest) => calls.call(PUT_UPLOAD, chunk),
    /** Returns whether a directory may be sent as several archives. */
    planUpload: (request: PlanUploadRequest) => calls.call(JobsService.planUpload, request),
    /** Makes one upload of archives that were sent with `putUpload`. */
    putUploadList: (archives: readonly string[]) =>
      calls.call(JobsService.putUploadList, { archives: [...archives] }),
    /** Removes a finished job and its output. */
    removeJob: (jobId: string) =>
      calls.call(JobsService.removeJob, { jobId }, { isOneOfMany: true }),
    /**
     * Writes up to 1 MiB to an interactive job's standard input. The response has the offset of the
     * next chunk, which is unchanged if the job was not ready to read.
     */
    writeInput: (chunk: WriteInputRequest, signal: AbortSignal) =>
      calls.call(WRITE_INPUT, chunk, { signal }),
  };
}

/** Submits a job whose spec uses newer fields. */
async function submitOne(calls: UnaryCalls, submission: Submission): CallResult<SubmitJobResponse> {
  const answer = await submitBatches(calls, [submission]);
  if (!answer.ok) return answer;
  const [outcome] = answer.value;
  if (outcome?.failure !== undefined) return err(outcomeError(outcome.failure));
  return ok({ jobId: submission.jobId, index: 0, existed: false, ...outcome });
}

/** A retry may find that the first call succeeded and only its response was lost. */
async function cancelJob(calls: UnaryCalls, jobId: string): CallResult<CancelJobResponse> {
  const cancelled = await calls.call(JobsService.cancelJob, { jobId }, { isOneOfMany: true });
  if (cancelled.ok || cancelled.error.code !== "indefinite") return cancelled;
  const again = await calls.call(
    JobsService.cancelJob,
    { jobId },
    { kind: "write", isOneOfMany: true },
  );
  if (again.ok || again.error.code !== "already_over") return again;
  const found = await calls.call(JobsService.getJob, { jobId, stale: false });
  if (!found.ok || found.value.job?.state !== "cancelled") return again;
  const { id, state, updatedIndex } = found.value.job;
  return ok({ jobId: id, state, index: updatedIndex });
}
