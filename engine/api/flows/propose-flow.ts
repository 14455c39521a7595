import type {
  NamedSpec as StepMessage,
  SubmitFlowResponse,
} from "../../../proto/gen/nl/v1/flows.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { DefaultValues } from "../../state/defaults/job-defaults.ts";
import type { NamedSpec } from "../../state/flows/bind-flow.ts";
import { flowById } from "../../state/flows/flow.ts";
import { idsOf, rejectFlowIds } from "../../state/flows/flow-ids.ts";
import type { SubmittedFlow } from "../../state/flows/submitted-flow.ts";
import { decodeSpec } from "../../state/jobs/spec-codec.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import type { Submitter } from "../access/as-owner.ts";
import { defaultsFor } from "../defaults/fill-defaults.ts";
import { admitSpec } from "../jobs/submit/admit-spec.ts";
import { ENTRY_SPEC_BYTES_MAX, rejectNotified } from "../jobs/submit/submit-job.ts";
import { rejectSecretUrls, targetsWithSecrets } from "../notifications/admit-target.ts";
import { authorOf } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { rejectJobCount } from "./dependency-error.ts";

export type Submitting = Promise<Result<SubmitFlowResponse, NlError>>;

/** Validates the steps of the flow with this id, and fills in the job defaults. */
export function admitSteps(
  context: ApiContext,
  flowId: string,
  steps: readonly StepMessage[],
): Result<readonly NamedSpec[], NlError> {
  const { view } = context.replica;
  const rejection = rejectJobCount(steps.length);
  if (rejection !== null) return err(rejection);
  const jobs: NamedSpec[] = [];
  const known = new Map(flowById(view, flowId)?.jobs.map((step) => [step.name, step.jobId]));
  let bytes = 0;
  for (const named of steps) {
    const encoded = named.spec ? SpecMessage.encode(named.spec).finish() : new Uint8Array();
    bytes += encoded.length;
    // The exact size is known only later, and validating megabytes first would block the node.
    if (bytes > 2 * ENTRY_SPEC_BYTES_MAX) return err(tooLarge(`at least ${bytes}`));
    const spec = admitted(encoded, context, defaultsFor(view, known.get(named.name)));
    if (!spec.ok) return err({ ...spec.error, message: `${named.name}: ${spec.error.message}` });
    jobs.push({ name: named.name, spec: spec.value });
  }
  return ok(jobs);
}

export async function proposeFlow(
  context: ApiContext,
  { caller, mayUseAll }: Submitter,
  flow: SubmittedFlow,
): Submitting {
  const excess = rejectEntrySize(flow);
  if (excess !== null) return err(excess);
  const targets = flow.jobs.flatMap(targetsWithSecrets);
  const undeliverable = targets.length > 0 && (await rejectSecretUrls(context, caller, targets));
  if (undeliverable) return err(undeliverable);
  const rejectIds = () =>
    rejectFlowIds(context.replica.view, authorOf(caller.principal), idsOf(flow));
  const taken = rejectIds();
  if (taken !== null) return err(rejectionError(taken));
  const submitted = await proposeOne(context, caller, {
    body: { kind: "submit-flow", flow, mayUseAll },
    subject: `submitting flow ${flow.name}`,
  });
  if (!submitted.ok) return submitted;
  const jobs = flow.jobs.map(({ name, jobId }) => ({ name, jobId }));
  return ok({ flowId: flow.flowId, ...submitted.value, jobs });
}

export function rejectEntrySize({ jobs }: SubmittedFlow): NlError | null {
  const bytes = jobs.reduce((sum, { spec }) => sum + spec.length, 0);
  return bytes > ENTRY_SPEC_BYTES_MAX ? tooLarge(`${bytes}`) : null;
}

function admitted(
  bytes: Uint8Array,
  { replica, notifications }: ApiContext,
  defaults: DefaultValues,
): Result<NamedSpec["spec"], NlError> {
  const known = admitSpec(bytes, replica.view.featureLevel, defaults);
  if (!known.ok) return known;
  const rejection = rejectNotified(known.value.notified, notifications);
  if (rejection !== null) return err(rejection);
  const decoded = decodeSpec(known.value.canonical);
  return decoded.ok ? decoded : failWith("invalid_spec", decoded.error);
}

const tooLarge = (bytes: string): NlError =>
  nlError(
    "too_large",
    `the flow is too large: ${bytes} bytes (limit: ${ENTRY_SPEC_BYTES_MAX})`,
    "split it, and have a job submit the next part",
  );
