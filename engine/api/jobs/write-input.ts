import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import type { Attempt, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { rejectEntry } from "../access/node-account.ts";
import type { Handler } from "../operations/handler.ts";
import { callRunningNode } from "../pipeline/call-node.ts";
import { type Caller, rejectUnlessOwner } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readView } from "../pipeline/read.ts";
import { resolveJob } from "./resolve-job.ts";

/** How long to wait for a job to start before the client must call again. */
const START_MILLIS = 2_000;

/**
 * Sends an input chunk to the node that runs an `interactive` job. Nothing is written to the Raft
 * log: the sender keeps a chunk until it is accepted, and may resend it through any node.
 */
export const writeInput: Handler<"writeInput"> = async (context, caller, request) => {
  const found = await findJob(context, caller, request.jobId);
  if (!found.ok) return found;
  const rejection = rejectUnlessOwner(caller, JobsService.writeInput.path, found.value);
  if (rejection !== null) return err(rejection);
  // Use the full id: a worker node has no job table with which to resolve a prefix.
  const exact = { ...request, jobId: found.value.id };
  const attempt = await startedAttempt(context, found.value.id);
  if (attempt === "over") return ok({ offset: request.offset, closed: true });
  if (attempt === "waits") return ok({ offset: request.offset, closed: false, waits: true });
  const needsAdmin = rejectEntry(caller, context.replica.view, attempt);
  if (needsAdmin !== null) return err(needsAdmin);
  // The caller may have lost access to the job while it was starting.
  if (caller.signal?.aborted) return ok({ offset: request.offset, closed: false, waits: true });
  const { nodeId } = attempt;
  if (nodeId !== context.nodeId) {
    return callRunningNode(context, caller, {
      nodeId,
      rpc: JobsService.writeInput,
      request: exact,
    });
  }
  const { jobId: _, ...chunk } = request;
  const taken = await context.tasks.writeInput({ attemptId: attempt.id, ...chunk });
  return taken.ok ? taken : failWith("unreachable", taken.error, "submit the job again");
};

/** A job that is known locally needs no read barrier for each chunk. */
async function findJob(
  context: ApiContext,
  caller: Caller,
  jobId: string,
): Promise<Result<Job, NlError>> {
  const known = resolveJob(context.replica.view, jobId);
  if (known.ok) return known;
  const reading = await readView(context, caller, false);
  return reading.ok ? resolveJob(reading.value.view, jobId) : reading;
}

async function startedAttempt(
  context: ApiContext,
  jobId: JobId,
): Promise<Attempt | "over" | "waits"> {
  const { replica, jobChanges, platform } = context;
  const timeout = new AbortController();
  const cancel = platform.timers.after(START_MILLIS, () => timeout.abort());
  try {
    for (;;) {
      const job = replica.view.jobs.get(jobId);
      if (job === undefined || isJobFinished(job)) return "over";
      const running = replica.view.attemptsOf(jobId).find(({ state }) => state === "running");
      if (running !== undefined) return running;
      if (timeout.signal.aborted || context.stopping.aborted) return "waits";
      await jobChanges.next(jobId, timeout.signal);
    }
  } finally {
    cancel();
  }
}
