import {
  type CancelJobResponse,
  type GetJobResponse,
  JobsService,
  type ListJobsResponse,
  type PutUploadRequest,
  type PutUploadResponse,
  type RemoveJobResponse,
  type SignalJobResponse,
  type SubmitJobResponse,
  type SubmitOutcome,
  WriteInputRequest,
  type WriteInputResponse,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { err, ok } from "../../lib/result.ts";
import { withDataBytes } from "../../lib/with-data-bytes.ts";
import { outcomeError } from "../call-error.ts";
import type { Answer, JobSelection, ProgramBeside, Submission } from "../client.ts";
import { levelOf, SUBMIT_JOB, submissionBytes } from "../submission-bytes.ts";
import { submitBatches } from "../submit-batches.ts";
import type { UnaryCalls } from "../unary-calls.ts";
import { runExec } from "./exec.ts";
import { listJobs } from "./list-jobs.ts";

export type JobCalls = {
  submitJob(submission: Submission): Answer<SubmitJobResponse>;
  /** Outcomes in the order of the submissions. */
  submitJobs(submissions: readonly Submission[]): Answer<readonly SubmitOutcome[]>;
  /** `idOrPrefix`: a whole id, or a unique prefix of four or more characters. */
  getJob(idOrPrefix: string, options?: { readonly stale?: boolean }): Answer<GetJobResponse>;
  listJobs(selection: JobSelection): Answer<ListJobsResponse>;
  cancelJob(idOrPrefix: string): Answer<CancelJobResponse>;
  /** HUP, USR1 … to the program of a job that runs. Sent once: two are not the same as one. */
  signalJob(idOrPrefix: string, signal: string): Answer<SignalJobResponse>;
  /** Runs a program beside a running job; answers its exit code. */
  runProgram(program: ProgramBeside): Answer<number>;
  /** Of a job that is over, its record and its output. */
  removeJob(idOrPrefix: string): Answer<RemoveJobResponse>;
  /**
   * A chunk of the standard input of an interactive job; at most 1 MiB. The answer says where the next
   * one begins: the same bytes again when the job was not ready for them.
   */
  writeInput(chunk: WriteInputRequest, signal: AbortSignal): Answer<WriteInputResponse>;
  /** A chunk of a directory that goes along with jobs: the answer says where the next one begins. */
  putUpload(chunk: PutUploadRequest): Answer<PutUploadResponse>;
};

const WRITE_INPUT = {
  ...JobsService.writeInput,
  requestSerialize: withDataBytes(WriteInputRequest),
};

export function jobCalls(calls: UnaryCalls): JobCalls {
  return {
    submitJob: async (submission) => {
      if (levelOf(submission) > 1) return submitOne(calls, submission);
      const bytes = submissionBytes(submission);
      return bytes.ok ? calls.call(SUBMIT_JOB, bytes.value) : bytes;
    },
    submitJobs: (submissions: readonly Submission[]): Answer<readonly SubmitOutcome[]> =>
      submitBatches(calls, submissions),
    getJob: (jobId, options) =>
      calls.call(JobsService.getJob, { jobId, stale: options?.stale ?? false }),
    listJobs: (request) => listJobs(calls, request),
    cancelJob: (jobId) => cancelJob(calls, jobId),
    signalJob: (jobId, signal) => calls.call(JobsService.signalJob, { jobId, signal }),
    runProgram: (program) => runExec(calls, program),
    putUpload: (chunk) => calls.call(JobsService.putUpload, chunk),
    removeJob: (jobId) => calls.call(JobsService.removeJob, { jobId }, { isOneOfMany: true }),
    writeInput: (chunk, signal) => calls.call(WRITE_INPUT, chunk, { signal }),
  };
}

/** A job whose spec uses newer fields. */
async function submitOne(calls: UnaryCalls, submission: Submission): Answer<SubmitJobResponse> {
  const answer = await submitBatches(calls, [submission]);
  if (!answer.ok) return answer;
  const [outcome] = answer.value;
  if (outcome?.failure !== undefined) return err(outcomeError(outcome.failure));
  return ok({ jobId: submission.jobId, index: 0, existed: false, ...outcome });
}

/** A repeated cancel may find that the first one, whose answer was lost, has worked. */
async function cancelJob(calls: UnaryCalls, jobId: string): Answer<CancelJobResponse> {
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
