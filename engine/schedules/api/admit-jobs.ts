import type { ScheduleDefinition as DefinitionMessage } from "../../../proto/gen/nl/v1/schedules.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { defaultsFor } from "../../api/defaults/fill-defaults.ts";
import { flowRejection } from "../../api/flows/flow-rejection.ts";
import { admitMessage } from "../../api/jobs/submit/admit-spec.ts";
import { rejectNotified } from "../../api/jobs/submit/submit-job.ts";
import type { ApiContext } from "../../api/pipeline/context.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { secretsOf } from "../../model/job-spec.ts";
import { removedField } from "../../model/jobs/removed-fields.ts";
import { withoutNone } from "../../model/notifications/receiver.ts";
import { specFromMessage } from "../../model/wire/spec-message.ts";
import type { DefaultValues } from "../../state/defaults/job-defaults.ts";
import { type NamedSpec, orderFlow } from "../../state/flows/bind-flow.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import type { ScheduledJob } from "../state/schedule.ts";

/** `specs` are the same jobs, decoded. */
type Admitted = { readonly jobs: readonly ScheduledJob[]; readonly specs: readonly NamedSpec[] };

/** Validates the jobs of a schedule. With `undoesRemoval`, they must come from its recorded changes. */
export function admitJobs(
  { replica, notifications }: ApiContext,
  { jobs }: Pick<DefinitionMessage, "jobs">,
  { defaults = defaultsFor(replica.view), undoesRemoval = false } = {},
): Result<Admitted, NlError> {
  const admit = undoesRemoval ? admitRestored : admitMessage;
  const admitted: ScheduledJob[] = [];
  const specs: NamedSpec[] = [];
  for (const { name, spec = SpecMessage.create() } of jobs) {
    const one = admit(spec, replica.view.featureLevel, defaults);
    if (!one.ok) return err({ ...one.error, message: `job ${name}: ${one.error.message}` });
    const { canonical, stored, secrets, notified } = one.value;
    const rejection = rejectNotified(notified, notifications);
    if (rejection !== null) return err(rejection);
    admitted.push({ name, spec: canonical, secrets });
    specs.push({ name, spec: stored });
  }
  const ordered = orderFlow(specs);
  return ordered.ok ? ok({ jobs: admitted, specs }) : err(flowRejection(ordered.error));
}

/** A spec with a removed field was validated when it was first stored. */
function admitRestored(message: SpecMessage, featureLevel: number, defaults: DefaultValues) {
  const spec = specFromMessage(message);
  if (!spec.ok || removedField(spec.value) === null)
    return admitMessage(message, featureLevel, defaults);
  return ok({
    stored: spec.value,
    canonical: encodeSpec(spec.value),
    secrets: secretsOf(spec.value),
    notified: withoutNone(spec.value.notify).map(({ to }) => to),
  });
}
