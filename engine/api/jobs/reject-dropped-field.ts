import type { RerunJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { FEATURE_LEVEL, FIRST_CLIENT_LEVEL, OLDEST_LEVEL } from "../../model/feature-level.ts";
import { NEWER_FIELDS } from "../../model/job-fields/field-list.ts";
import { isSet, SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { specFromMessage } from "../../model/wire/spec-message.ts";
import type { Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";

/**
 * A client changes a job by reading its spec and sending it back, which loses the fields that the
 * client does not know. Only one that knows a field may therefore clear it.
 */
export function rejectDroppedField(job: Job, request: RerunJobRequest): NlError | null {
  const read = request.spec && specFromMessage(request.spec);
  // Admission rejects a spec that cannot be read.
  if (!read?.ok) return null;
  const sent = read.value;
  // The CLI of 1.6.0 always sends `kill_mode`, even its default.
  const { clientLevel = request.spec?.killMode ? OLDEST_LEVEL : impliedLevel(sent) } = request;
  // Every rerun keeps the approval and the environment.
  const spec = { ...specOf(job.spec), approve: SPEC_DEFAULTS.approve, callerEnv: undefined };
  const dropped =
    NEWER_FIELDS.find(
      (entry) =>
        (entry.field.level ?? 0) > clientLevel && isSet(spec, entry) && !isSet(sent, entry),
    )?.path ?? (clientLevel < OLDEST_LEVEL ? droppedOption(sent, spec) : undefined);
  if (dropped === undefined) return null;
  return nlError(
    "refused",
    `job ${job.id} has ${dropped}, which this client may not know, and would remove from the rerun`,
    `upgrade nl on this machine; a program that means to remove it sends client_level ${FEATURE_LEVEL}`,
  );
}

/** A client knows the fields that it sets. */
function impliedLevel(sent: JobSpec): number {
  const set = NEWER_FIELDS.filter((entry) => isSet(sent, entry));
  return Math.max(FIRST_CLIENT_LEVEL, ...set.map(({ field }) => field.level ?? 0));
}

/** The optional parts of `array` and `notify` are newer than those fields, and have no level. */
export function droppedOption(sent: JobSpec, { array, notify }: JobSpec): string | undefined {
  if (lacksKey(sent.array ?? undefined, array)) return "an option of array";
  const lacks = notify.some((target) =>
    lacksKey(
      sent.notify.find(({ to, when }) => to === target.to && when === target.when),
      target,
    ),
  );
  return lacks ? "an option of notify" : undefined;
}

const lacksKey = (sent: object | undefined, stored: object | null): boolean =>
  sent !== undefined &&
  Object.entries(stored ?? {}).some(
    ([key, value]) => value !== undefined && Reflect.get(sent, key) === undefined,
  );
