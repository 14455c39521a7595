import {
  type DropDeadLettersRequest,
  type DropDeadLettersResponse,
  type HoldJobRequest,
  type HoldJobResponse,
  JobsService,
} from "../../../proto/gen/nl/v1/jobs.ts";
import type { NlError } from "../../lib/error-code.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { needsLevel } from "../access-refusals.ts";
import { type Caller, refuseUnlessOwner } from "../caller.ts";
import type { ApiContext } from "../context.ts";
import { unknownJob } from "../refusals.ts";
import { proposeOne } from "./propose.ts";
import { readView } from "./read.ts";
import { resolveJob } from "./resolve-job.ts";

type Holding = Promise<Result<HoldJobResponse, NlError>>;

/** Run at the leader, and safe to repeat: a held job stays held. */
export const holdJob = (context: ApiContext, caller: Caller, request: HoldJobRequest): Holding =>
  change(context, caller, { ...request, kind: "hold-job", path: JobsService.holdJob.path });

export const releaseJob = (context: ApiContext, caller: Caller, request: HoldJobRequest): Holding =>
  change(context, caller, { ...request, kind: "release-job", path: JobsService.releaseJob.path });

async function change(
  context: ApiContext,
  caller: Caller,
  asked: HoldJobRequest & { readonly kind: "hold-job" | "release-job"; readonly path: string },
): Holding {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const found = resolveJob(view, asked.jobId);
  if (!found.ok) return found;
  const { id } = found.value;
  const refusal =
    needsLevel(view, "holding jobs") ?? refuseUnlessOwner(caller, asked.path, found.value);
  if (refusal !== null) return err(refusal);
  const changed = await proposeOne(context, caller, {
    body: { kind: asked.kind, jobId: id },
    subject: `the change of job ${id}`,
  });
  if (!changed.ok) return changed;
  const job = context.replica.view.jobs.get(id);
  if (job === undefined) return err(unknownJob(id));
  const { state, reason } = job;
  return ok({ jobId: id, state, reason, index: changed.value.index });
}

/** All of them or, when one is not there, none; those that are no dead letters any more are done with. */
export async function dropDeadLetters(
  context: ApiContext,
  caller: Caller,
  request: DropDeadLettersRequest,
): Promise<Result<DropDeadLettersResponse, NlError>> {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const tooEarly = needsLevel(view, "dead letters");
  if (tooEarly !== null) return err(tooEarly);
  const jobIds = [];
  for (const id of request.jobIds) {
    const found = resolveJob(view, id);
    if (!found.ok) return found;
    const refusal = refuseUnlessOwner(caller, JobsService.dropDeadLetters.path, found.value);
    if (refusal !== null) return err(refusal);
    jobIds.push(found.value.id);
  }
  const dropped = await proposeOne(context, caller, {
    body: { kind: "drop-dead-letters", jobIds },
    subject: "the change",
  });
  return dropped.ok ? ok({ index: dropped.value.index }) : dropped;
}
