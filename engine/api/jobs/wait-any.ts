import type { WaitAnyResponse } from "../../../proto/gen/nl/v1/calls.ts";
import type { Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { unknownJob } from "../../state/jobs/rejection.ts";
import type { Handler } from "../operations/handler.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { draining, overloaded } from "../pipeline/errors.ts";
import { readView } from "../pipeline/read.ts";
import { endMessage, gaveUp, longPoll, WAITERS_MAX } from "./get-job.ts";
import { briefJob } from "./redact-job.ts";

const JOBS_MAX = 5_000;
/** Delay after the first job finishes, so that jobs finishing together share one response. */
const GATHER_MILLIS = 100;

/** Waits for any of thousands of jobs in one call, instead of one call per job. */
export const waitAny: Handler<"waitAny"> = async (context, caller, { jobIds }) => {
  if (jobIds.length > JOBS_MAX) return err(tooMany(jobIds.length));
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const first = ended(reading.value.view, caller, jobIds);
  if (!first.ok || first.value.jobs.length > 0 || jobIds.length === 0) return first;
  if (context.jobChanges.size >= WAITERS_MAX) return err(overloaded());
  await someEnd(context, caller, new Set(jobIds));
  if (context.stopping.aborted) return err(draining(context.nodeId));
  if (caller.signal?.aborted === true) return err(gaveUp(jobIds[0] as JobId));
  return ended(context.replica.view, caller, jobIds);
};

/** A locally applied final state never changes. */
function ended(
  view: ClusterView,
  caller: Caller,
  jobIds: readonly string[],
): Result<WaitAnyResponse, NlError> {
  const jobs: JobMessage[] = [];
  for (const id of jobIds) {
    const job = view.jobs.get(id as JobId);
    const expired = job === undefined ? view.expired(id as JobId) : undefined;
    if (expired !== undefined) jobs.push(endMessage(expired));
    else if (job === undefined) return err(unknownJob(id));
    else if (isJobFinished(job)) jobs.push({ ...briefJob(caller, job, view), name: job.spec.name });
  }
  return ok({ jobs });
}

/** Resolves shortly after the first job finishes, or when the wait must end. */
function someEnd(context: ApiContext, caller: Caller, jobIds: ReadonlySet<string>): Promise<void> {
  return longPoll(context, caller, (finish) => {
    let stop = context.jobChanges.listenToEnds((jobId) => {
      if (jobId !== null && !jobIds.has(jobId)) return;
      stop();
      stop = context.platform.timers.after(GATHER_MILLIS, finish);
    });
    return () => stop();
  });
}

const tooMany = (count: number): NlError =>
  nlError(
    "too_large",
    `too many jobs in one call: ${count} (limit: ${JOBS_MAX})`,
    "use several calls",
  );
