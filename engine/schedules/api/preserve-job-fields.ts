import type { ScheduleDefinition } from "../../../proto/gen/nl/v1/schedules.ts";
import { droppedOption } from "../../api/jobs/reject-dropped-field.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../model/feature-level.ts";
import { NEWER_FIELDS, valueIn, withValue } from "../../model/job-fields/field-list.ts";
import { isSet } from "../../model/job-fields/spec-defaults.ts";
import { specFromMessage } from "../../model/wire/spec-message.ts";
import type { Schedule } from "../state/schedule.ts";
import { scheduledSpecs } from "../state/start-run.ts";

/**
 * Restores the stored job fields that a client omits only because they are newer than it is.
 * Otherwise its edit of a schedule's times would remove `carry`, and the next run start anew.
 */
export function preserveJobFields(
  message: ScheduleDefinition,
  known: Pick<Schedule, "jobs"> | undefined,
  clientLevel: number,
): Result<ScheduleDefinition, NlError> {
  if (clientLevel >= FEATURE_LEVEL) return ok(message);
  const unknown = NEWER_FIELDS.filter(({ field }) => (field.level ?? 0) > clientLevel);
  const stored = scheduledSpecs(known?.jobs ?? []);
  let { jobs } = message;
  for (const entry of unknown) {
    if (jobs.some(({ spec }) => spec && isSet({ ...spec }, entry))) continue;
    for (const { name, spec } of stored.filter((job) => isSet(job.spec, entry))) {
      const position = jobs.findIndex((job) => job.name === name);
      const sent = jobs[position]?.spec;
      // With parameters, the source defines the jobs.
      if (sent === undefined || message.source !== "")
        return wouldRemove(message, name, entry.path);
      jobs = jobs.with(position, {
        name,
        spec: withValue({ ...sent }, entry, valueIn(spec, entry)),
      });
    }
  }
  return clientLevel < OLDEST_LEVEL
    ? withAllOptions({ ...message, jobs }, stored)
    : ok({ ...message, jobs });
}

/** An option of `notify` or `array` cannot be restored, because the client may have changed the rest. */
function withAllOptions(
  message: ScheduleDefinition,
  stored: ReturnType<typeof scheduledSpecs>,
): Result<ScheduleDefinition, NlError> {
  for (const { name, spec } of stored) {
    const sent = message.jobs.find((job) => job.name === name)?.spec;
    const read = sent && specFromMessage(sent);
    const dropped = read?.ok ? droppedOption(read.value, spec) : undefined;
    if (dropped !== undefined) return wouldRemove(message, name, dropped);
  }
  return ok(message);
}

function wouldRemove({ name }: ScheduleDefinition, step: string, field: string) {
  return failWith(
    "invalid_spec",
    `step ${step} of schedule ${name} has ${field}, which this client may not know, and would remove`,
    `make this change with a newer nl; a program that means to remove it sends client_level ${OLDEST_LEVEL}`,
  );
}
