import type { Schedule } from "../../engine/client/client.ts";
import { ok, type Result } from "../../engine/lib/result.ts";
import { failWith, type NlError } from "../../engine/model/error-code.ts";
import type { Values } from "../../engine/model/job-fields/field.ts";
import { hasHiddenValue } from "../../engine/model/jobs/redacted.ts";
import { scheduleRecord } from "../../engine/records/schedule-record.ts";

/** The fields of a schedule's file. Fails if some are hidden, as applying them would store the mask. */
export function readableDefinition(
  name: string,
  schedule: Schedule | undefined,
  verb: "export" | "edit",
): Result<Values, NlError> {
  const definition = schedule && scheduleRecord(schedule).definition;
  if (definition && !hasHiddenValue(definition)) return ok(definition);
  const message = `schedule ${name} has values that are hidden from you, so it cannot be ${verb}ed`;
  return failWith("forbidden", message, `${verb} it as its owner, or as an administrator`);
}
