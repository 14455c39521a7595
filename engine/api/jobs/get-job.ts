import { type GetJobResponse, Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import type { Trigger } from "../../lib/first-of.ts";
import { firstOf, whenAborted } from "../../lib/first-of.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import { changeMessage } from "../../model/node/node-change.ts";
import { demandOf } from "../../scheduler/capacity.ts";
import { isUnrunnable } from "../../scheduler/unmet-demands.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { newerRun, replacedJob } from "../../state/lineage/latest-runs.ts";
import type { ExpiredJob } from "../../state/store/expired-jobs.ts";
import type { Handler, ViewCall } from "../operations/handler.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { draining, overloaded } from "../pipeline/errors.ts";
import { type Reading, readView } from "../pipeline/read.ts";
import { failedRunOf } from "../reruns/failed-run.ts";
import { jobStanding } from "../reruns/job-standing.ts";
import { jobOrigin } from "../reruns/latest-row.ts";
import { jobMessage } from "./job-message.ts";
import { redactJob } from "./redact-job.ts";
import { resolveJob } from "./resolve-job.ts";
import { whyWaiting } from "./why-waiting.ts";

/** A wait returns after this time at the latest, with a fresh read; the client then calls again. */
export const WAIT_MILLIS_MAX = 30_000;
/** Maximum number of concurrent calls that wait for jobs. */
export const WAITERS_MAX = 10_000;

export const getJob: Handler<"getJob"> = async (context, caller, request) => {
  const reading = await readView(context, caller, request.stale);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const job = resolveJob(view, request.jobId);
  if (!job.ok) return job;
  const found = answer({ context, caller }, job.value, reading.value);
  return ok({ ...found, job: found.job && withRuns(view, job.value, found.job) });
};

/** The job as `GetJob` returns it. */
export function describeJob(call: ViewCall, job: Job): JobMessage | undefined {
  const message = answer(call, job, { view: call.view, ageMillis: 0 }).job;
  return message && withRuns(call.view, job, message);
}

function withRuns(view: ClusterView, job: Job, message: JobMessage): JobMessage {
  const runs = {
    newerRun: newerRun(view, job)?.id,
    standing: jobStanding(view, job),
    failedRun: failedRunOf(view, job),
    replacedJob: replacedJob(view, job)?.id,
    ...(job.scheduled && { origin: jobOrigin(view, job) }),
  };
  return { ...message, ...runs };
}

const readJob: Handler<"getJob"> = async (context, caller, request) => {
  const reading = await readView(context, caller, request.stale);
  if (!reading.ok) return reading;
  const job = resolveJob(reading.value.view, request.jobId);
  return job.ok ? ok(answer({ context, caller }, job.value, reading.value)) : job;
};

/** Returns when the job finishes or, after a timeout, with the job's current state. */
export const waitJob: Handler<"waitJob"> = async (context, caller, request) => {
  const first = await readJob(context, caller, request);
  const jobId = first.ok ? (first.value.job?.id as JobId | undefined) : undefined;
  if (jobId === undefined) return orEnd(context, request.jobId, first);
  if (context.jobChanges.size >= WAITERS_MAX) return err(overloaded());
  await waitUntilFinished(context, caller, jobId);
  if (context.stopping.aborted) return err(draining(context.nodeId));
  if (caller.signal?.aborted === true) return err(gaveUp(jobId));
  return orEnd(context, jobId, await answerNow(context, caller, jobId));
};

/** An expired job has still finished, so a waiting caller gets its outcome. */
function orEnd(
  { replica: { view } }: ApiContext,
  jobId: string,
  answer: Result<GetJobResponse, NlError>,
): Result<GetJobResponse, NlError> {
  if (answer.ok || answer.error.code !== "expired") return answer;
  const expired = view.expired(jobId as JobId);
  if (expired === undefined) return answer;
  return ok({ job: endMessage(expired), index: view.appliedIndex, ageMillis: 0 });
}

/** The remembered outcome of an expired job. */
export const endMessage = ({
  id,
  state,
  reason,
  exitCode,
  signal,
  outputs,
}: ExpiredJob): JobMessage =>
  JobMessage.fromPartial({
    id,
    state,
    reason,
    exitCode: exitCode ?? undefined,
    signal,
    hadOutputs: outputs === "unknown" ? undefined : outputs === "some",
  });

/** Uses the local state if the job has finished, which is final; otherwise does a fresh read. */
async function answerNow(
  context: ApiContext,
  caller: Caller,
  jobId: JobId,
): Promise<Result<GetJobResponse, NlError>> {
  const job = context.replica.view.jobs.get(jobId);
  if (job !== undefined && isJobFinished(job)) {
    return ok(answer({ context, caller }, job, { view: context.replica.view, ageMillis: 0 }));
  }
  return readJob(context, caller, { jobId, stale: false });
}

function waitUntilFinished(context: ApiContext, caller: Caller, jobId: JobId): Promise<void> {
  return longPoll(context, caller, (finish) => {
    const check = (): void => {
      const job = context.replica.view.jobs.get(jobId);
      if (job === undefined || isJobFinished(job)) finish();
    };
    check();
    return context.jobChanges.listen(jobId, check);
  });
}

/** Waits for `event`, unless the time is up, the node stops or the caller leaves. */
export function longPoll(context: ApiContext, caller: Caller, event: Trigger): Promise<void> {
  const { clock, timers } = context.platform;
  const left = Math.min(WAIT_MILLIS_MAX, caller.deadlineMillis - clock.monotonicMillis());
  const timeout: Trigger = (finish) => timers.after(Math.max(left, 0), finish);
  return firstOf(timeout, event, whenAborted(context.stopping), whenAborted(caller.signal));
}

type CallContext = { readonly context: ApiContext; readonly caller: Caller };

function answer({ context, caller }: CallContext, job: Job, reading: Reading): GetJobResponse {
  const why = whyWaiting(context);
  const waiting = why.of(job.id);
  const lacksNode = waiting?.position === 0 && waiting.nodes.length > 0;
  return {
    job: redactJob(
      { caller, view: reading.view },
      job,
      jobMessage(job, reading.view, why.inWords(job.id)),
    ),
    remedy: waiting?.remedy,
    nodeChange: changeMessage(waiting?.nodeChange),
    isUnrunnable: (lacksNode && isUnrunnable(reading.view, demandOf(job))) || undefined,
    index: reading.view.appliedIndex,
    ageMillis: reading.ageMillis,
  };
}

export const gaveUp = (jobId: JobId): NlError =>
  nlError(
    "timed_out",
    `job ${jobId} has not finished`,
    "use a longer timeout, or check the job with nl inspect",
  );
