import {
  JobsService,
  type SignalJobRequest,
  type SignalJobResponse,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { type NlError, nlError } from "../../lib/error-code.ts";
import type { AttemptId } from "../../lib/ids.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { parseSignal, TASK_SIGNALS } from "../../lib/task-signals.ts";
import type { Job } from "../../state/cluster-state.ts";
import { needsLevel } from "../access-refusals.ts";
import { type Caller, refuseUnlessOwner } from "../caller.ts";
import type { ApiContext } from "../context.ts";
import { taskError } from "../task-error.ts";
import { askRunner } from "./ask-node.ts";
import { readView } from "./read.ts";
import { resolveJob } from "./resolve-job.ts";

/**
 * Tells the program of a job something, at the node that runs it. Nothing of it is in the log: what
 * the program makes of it is its own doing, its end included.
 */
export async function signalJob(
  context: ApiContext,
  caller: Caller,
  request: SignalJobRequest,
): Promise<Result<SignalJobResponse, NlError>> {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const found = resolveJob(view, request.jobId);
  if (!found.ok) return found;
  const job = found.value;
  const rpc = JobsService.signalJob;
  const refusal = needsLevel(view, "sending signals") ?? refuseUnlessOwner(caller, rpc.path, job);
  if (refusal !== null) return err(refusal);
  const signal = parseSignal(request.signal);
  if (signal === null) return err(unknownSignal(request.signal));
  const attempt = view.attemptsOf(job.id).find(({ state }) => state === "running");
  if (attempt === undefined) return err(notRunning(job, signal));
  const { id, nodeId } = attempt;
  const exact = { jobId: job.id, signal };
  if (nodeId === context.nodeId) return signalHere(context, id, exact);
  return askRunner(context, caller, { nodeId, rpc, request: exact });
}

/** Also on a node that only works. Null: none of its attempts runs here. */
export async function signalHere(
  { taskSignaller }: Pick<ApiContext, "taskSignaller">,
  attemptId: AttemptId | null,
  request: SignalJobRequest,
): Promise<Result<SignalJobResponse, NlError>> {
  const { jobId } = request;
  const signal = parseSignal(request.signal);
  if (signal === null) return err(unknownSignal(request.signal));
  const told: Awaited<ReturnType<typeof taskSignaller.signalTask>> =
    attemptId === null ? err(NOT_HERE) : await taskSignaller.signalTask(attemptId, signal);
  return told.ok ? ok({ jobId, signal }) : err(taskError(jobId, told.error));
}

const NOT_HERE = { kind: "refused", detail: "its program does not run at this moment" } as const;

function notRunning({ id, state, links }: Job, signal: string): NlError {
  if (links !== null && links.elements !== null) {
    return nlError("wrong_state", `job ${id} is an array`, `nl signal -s ${signal} --array ${id}`);
  }
  return nlError(
    "wrong_state",
    `job ${id} is ${state}: only one that runs takes signals`,
    `nl inspect ${id}`,
  );
}

const unknownSignal = (text: string): NlError =>
  nlError(
    "invalid_argument",
    `there is no signal "${text.slice(0, 20)}" for jobs`,
    `one of: ${TASK_SIGNALS.join(", ")}`,
  );
