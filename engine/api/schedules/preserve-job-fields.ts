import type { ScheduleDefinition } from "../../../proto/gen/nl/v1/schedules.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { NEWER_FIELDS, valueIn, withValue } from "../../model/job-fields/field-list.ts";
import { isSet } from "../../model/job-fields/spec-defaults.ts";
import type { Schedule } from "../../state/schedules/schedule.ts";
import { scheduledSpecs } from "../../state/schedules/start-run.ts";

/**
 * Restores the stored job fields that a client omits only because they are newer than it is.
 * Otherwise its edit of a schedule's times would remove `carry`, and the next run start anew.
 */
export function preserveJobFields(
  message: ScheduleDefinition,
  known: Pick<Schedule, "jobs"> | undefined,
  clientLevel: number,
): Result<ScheduleDefinition, NlError> {
  const unknown = NEWER_FIELDS.filter(({ field }) => (field.level ?? 0) > clientLevel);
  const stored = unknown.length === 0 ? [] : scheduledSpecs(known?.jobs ?? []);
  let { jobs } = message;
  for (const entry of unknown) {
    if (jobs.some(({ spec }) => spec && isSet({ ...spec }, entry))) continue;
    for (const { name, spec } of stored.filter((job) => isSet(job.spec, entry))) {
      const position = jobs.findIndex((job) => job.name === name);
      const sent = jobs[position]?.spec;
      // With parameters, the source defines the jobs.
      if (sent === undefined || message.source !== "") {
        const text = `step ${name} of schedule ${message.name} has ${entry.path}, which this client would remove because it does not know that field`;
        return failWith("invalid_spec", text, "make this change with a newer nl");
      }
      jobs = jobs.with(position, {
        name,
        spec: withValue({ ...sent }, entry, valueIn(spec, entry)),
      });
    }
  }
  return ok({ ...message, jobs });
}
