import type { Schedule } from "../../engine/client/client.ts";
import { acceptedNames, CHECKS } from "../../engine/documents/checks.ts";
import { withoutResumes } from "../../engine/documents/flows/without-resumes.ts";
import { ok, type Result } from "../../engine/lib/result.ts";
import { failWith, type NlError } from "../../engine/model/error-code.ts";
import type { Values } from "../../engine/model/job-fields/field.ts";
import { hasHiddenValue } from "../../engine/model/jobs/redacted.ts";
import { zoneField } from "../../engine/records/schedule-definition.ts";
import { scheduleRecord } from "../../engine/records/schedule-record.ts";

/** The fields of a schedule's file. Fails if some are hidden, as applying them would store the mask. */
export function readableDefinition(
  name: string,
  schedule: Schedule | undefined,
  verb: "export" | "edit",
): Result<Values, NlError> {
  const record = schedule && scheduleRecord(schedule);
  if (schedule && record?.definition && !hasHiddenValue(record.definition)) {
    const definition = withZone(record.definition, zoneField(record));
    // A file cannot state the end of a pause, so applying it later would pause for ever.
    const { paused: _, ...withoutPause } = definition;
    return ok(withoutIdleFields(schedule.pausedUntil === undefined ? definition : withoutPause));
  }
  const message = `schedule ${name} has values that are hidden from you, so it cannot be ${verb}ed`;
  return failWith("forbidden", message, `${verb} it as its owner, or as an administrator`);
}

/** The zone follows the times. */
function withZone(definition: Values, zone: Values): Values {
  const isBefore = ([field]: readonly [string, unknown]): boolean =>
    ["description", "cron", "every", "at"].includes(field);
  return {
    ...Object.fromEntries(Object.entries(definition).filter(isBefore)),
    ...zone,
    ...definition,
  };
}

/** Omits what has no effect: unknown names in `accept`, and `resumes` in the source of a schedule with parameters. */
function withoutIdleFields(definition: Values): Values {
  const entries = Object.entries(withoutResumes(definition)).flatMap(([field, value]) => {
    if (field !== "accept") return [[field, value]];
    const names = acceptedNames(value).filter((name) => Object.hasOwn(CHECKS, name));
    return names.length === 0 ? [] : [[field, names]];
  });
  return Object.fromEntries(entries);
}
