import { type Job, JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { COMPAT_LABEL } from "../../model/jobs/spec-kinds.ts";
import { parseTraceParent, TRACE_VARIABLE } from "../../model/jobs/trace-ids.ts";
import { unknownJob } from "../../state/jobs/rejection.ts";
import { type CompatCall, callNativeApi, withTimeout } from "./call-api.ts";

/** Well below the 10 s deadline of Conductor's client. */
const STOP_MILLIS_MAX = 3_000;

export async function fetchJob(
  compatCall: CompatCall,
  jobId: string,
): Promise<Result<Job, NlError>> {
  const found = await callNativeApi(compatCall, JobsService.getJob, { jobId, stale: false });
  if (!found.ok) return found;
  return found.value.job === undefined ? err(unknownJob(jobId)) : ok(found.value.job);
}

/**
 * Cancels a job, and waits briefly for its task to stop: these clients have no state for a job that
 * is stopping, and expect the next status to be final. Returns whether the job has stopped.
 */
export async function cancelAndWait(
  compatCall: CompatCall,
  jobId: string,
): Promise<Result<boolean, NlError>> {
  const cancelled = await callNativeApi(compatCall, JobsService.cancelJob, { jobId });
  if (!cancelled.ok) return cancelled;
  if (cancelled.value.state === "cancelled") return ok(true);
  const briefly = withTimeout(compatCall, STOP_MILLIS_MAX);
  const waited = await callNativeApi(briefly, JobsService.waitJob, { jobId, stale: true });
  return ok(waited.ok && (waited.value.job?.finishedAt ?? 0) > 0);
}

export const cancelMessage = (jobId: string, hasStopped: boolean): string =>
  `job ${jobId} cancelled${hasStopped ? "" : "; it is still stopping"}`;

/** These clients cannot choose a job's id, so unlike nl's they must not simply retry. */
export const submissionError = (error: NlError): NlError =>
  error.code === "indefinite"
    ? {
        ...error,
        hint: "check whether the job exists before you submit it again, or it may run twice",
      }
    : error;

/** Marks the job as foreign, and makes the caller's span the parent of its trace. */
export function compatSpec({ traceParent }: CompatCall, spec: JobSpec): JobSpec {
  const isTraced = traceParent !== undefined && parseTraceParent(traceParent) !== null;
  return {
    ...spec,
    labels: { ...spec.labels, [COMPAT_LABEL]: "true" },
    env: { ...spec.env, ...(isTraced && { [TRACE_VARIABLE]: traceParent }) },
  };
}
