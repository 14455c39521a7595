import { err, ok } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { commandLine } from "../../model/job-fields/item-rules.ts";
import { inputObstacle } from "../../scheduler/inputs/input-obstacle.ts";
import type { Job } from "../../state/cluster-state.ts";
import { NO_DEFAULTS } from "../../state/defaults/job-defaults.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { isArray } from "../../state/jobs/job-kinds.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { elementError, taskSpec } from "../../state/tasks/task-spec.ts";
import { isOwner, ownerName } from "../access/as-owner.ts";
import { situationOf } from "../blobs/get-inputs.ts";
import { resolveJob } from "../jobs/resolve-job.ts";
import { withEnvironment } from "../jobs/submit/admit-environment.ts";
import { admitJob, submission } from "../jobs/submit/submit-job.ts";
import { withView } from "../operations/handler.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { rejectUncertainInputs } from "../reruns/uncertain-inputs.ts";
import { mayUseAll } from "../secrets/secrets.ts";
import { debugSpec } from "./debug-spec.ts";

/** Submits a debug job with the caller's present rights. It is no rerun, so no flow counts it. */
export const debugJob = withView<"debugJob">(async ({ context, caller, view, request }) => {
  const found = resolveJob(view, request.jobId);
  if (!found.ok) return found;
  const job = found.value;
  const rejection = rejectJob(caller, job) ?? rejectInputs(context, job);
  if (rejection !== null) return err(rejection);

  const task = taskSpec(view, job, specOf(job.spec));
  const spec = debugSpec(job, task, request.withSecrets);
  // Validation rejects the variables that nl sets for flows, arrays and schedules.
  const checked = encodeSpec({ ...spec, env: specOf(job.spec).env });
  const admitted = admitJob(context, { jobId: request.newJobId, spec: checked }, NO_DEFAULTS);
  if (!admitted.ok) return admitted;
  const debug = withEnvironment(
    { ...admitted.value, spec: encodeSpec(spec) },
    specOf(job.spec).callerEnv,
  );
  const submitted = await proposeOne(context, caller, {
    body: submission([debug], mayUseAll(caller)),
    subject: `submitting job ${debug.jobId}`,
  });
  if (!submitted.ok) return submitted;
  return ok({ jobId: debug.jobId, command: [...commandLine(task)] });
});

function rejectJob(caller: Caller, job: Job): NlError | null {
  const { id } = job;
  if (!isOwner(caller, job)) {
    const message = `job ${id} belongs to ${ownerName(job)}: only its owner can debug it`;
    return nlError("forbidden", message, "submit a copy under your own name");
  }
  if (isArray(job)) {
    return nlError("wrong_state", `job ${id} is an array`, `specify an element: nl debug ${id}/0`);
  }
  if (!isJobFinished(job)) {
    const hint = `to open a shell in a running job: nl exec ${id}`;
    return nlError("wrong_state", `job ${id} has not finished`, hint);
  }
  const error = elementError(job, specOf(job.spec));
  return error === null ? null : nlError("wrong_state", `cannot debug job ${id}: ${error}`);
}

/** The leader would recompute missing inputs, which reruns steps of the flow. */
function rejectInputs(context: ApiContext, job: Job): NlError | null {
  const obstacle = inputObstacle(situationOf(context), job);
  if (obstacle === null || obstacle.kind === "sealing" || obstacle.kind === "unknown") {
    return rejectUncertainInputs(context.replica.view, job, specOf(job.spec).after);
  }
  return nlError("wrong_state", `cannot debug job ${job.id}: ${obstacle.failure}`);
}
