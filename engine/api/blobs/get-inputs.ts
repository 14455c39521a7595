import { err, ok, type Result } from "../../lib/result.ts";
import type { ManifestAnswer } from "../../model/blobs/manifest.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { AttemptId, NodeId } from "../../model/ids.ts";
import type { Situation } from "../../scheduler/inputs/availability.ts";
import { NO_SUSPECTS } from "../../scheduler/inputs/blob-holders.ts";
import { manifestOf } from "../../scheduler/inputs/manifest-of.ts";
import type { Attempt, Job } from "../../state/cluster-state.ts";
import { isFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import type { Handler } from "../operations/handler.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readView } from "../pipeline/read.ts";
import { manifestToWire } from "./blob-wire.ts";

/** `Blobs.GetInputs` */
export const getInputs: Handler<"getInputs"> = async (context, caller, { attemptId }) => {
  const nodeId = caller.principal.kind === "node" ? caller.principal.nodeId : null;
  const job = await jobOfAttempt(context, caller, { attemptId, nodeId });
  return job.ok ? ok(manifestToWire(manifestFor(context, job.value))) : job;
};

export const situationOf = ({ replica }: ApiContext): Situation => ({
  view: replica.view,
  now: replica.time(),
  suspects: NO_SUSPECTS,
});

export const manifestFor = (context: ApiContext, job: Job): ManifestAnswer =>
  manifestOf(situationOf(context), job, (attempt, directory) =>
    context.imports.find(context, attempt, directory),
  );

/** The job of an unfinished attempt whose inputs this node may read: its own, or any for a server. */
export async function jobOfAttempt(
  context: ApiContext,
  caller: Caller,
  { attemptId, nodeId }: { readonly attemptId: string; readonly nodeId: NodeId | null },
): Promise<Result<Job, NlError>> {
  const find = (): Attempt | undefined => context.replica.view.attempt(attemptId as AttemptId);
  if (find() === undefined) {
    // A worker learns of an attempt from the leader, possibly before this server has applied it.
    const read = await readView(context, caller, false);
    if (!read.ok) return read;
  }
  const attempt = find();
  const isOwn = attempt?.nodeId === nodeId || isServer(context, nodeId);
  const job =
    attempt && isOwn && !isFinished(attempt) && context.replica.view.jobs.get(attempt.jobId);
  return job ? ok(job) : err(notAnInput(nodeId));
}

export const isServer = ({ replica }: ApiContext, nodeId: NodeId | null): boolean =>
  nodeId !== null && (replica.view.nodes.get(nodeId)?.roles.includes("server") ?? false);

export const notAnInput = (nodeId: NodeId | null): NlError =>
  nlError(
    "forbidden",
    `no attempt that is assigned to node ${nodeId} has these inputs`,
    "a worker node can read only the inputs of its own attempts",
  );
