import { z } from "zod";
import { parseDuration } from "../../documents/durations.ts";
import { NUMBER_SCHEMAS } from "../../documents/jobs/job-file-schema.ts";
import { type SpecError, specError } from "../../documents/jobs/spec-error.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { NO_ALERT_RULES } from "../model/schedule.ts";
import type { ScheduleOptions } from "../model/schedule-fields.ts";

const DURATIONS = new Map<string, "noSuccessForMillis" | "runningForMillis">([
  ["no_success_for", "noSuccessForMillis"],
  ["running_for", "runningForMillis"],
]);

const MILLIS_MIN = 1_000;
const MILLIS_MAX = 400 * 86_400_000;
const REMIND_MILLIS_MIN = 3_600_000;
const FAILING_RUNS_MAX = 100;

const { duration } = NUMBER_SCHEMAS;

export const ALERT_SCHEMA = z
  .strictObject({
    no_success_for: duration,
    running_for: duration,
    done_by: z.string(),
    done_from: z.string(),
    failing: z.union([z.boolean(), z.int().min(1).max(FAILING_RUNS_MAX)]),
    remind: duration,
  })
  .partial();

type Parsed = Result<Partial<ScheduleOptions>, SpecError>;

/** Parses the `alert` field of a schedule. */
export function parseAlertRules(input: unknown): Parsed {
  if (typeof input !== "object" || input === null || Array.isArray(input)) {
    return err(specError("alert", "must be a mapping", "alert: {no_success_for: 26h}"));
  }
  const rules: Partial<ScheduleOptions> = { ...NO_ALERT_RULES };
  for (const [field, value] of Object.entries(input)) {
    const rule = parseRule(field, value);
    if (!rule.ok) return rule;
    Object.assign(rules, rule.value);
  }
  if (rules.doneFrom !== undefined && rules.doneBy === undefined)
    return err(specError("alert.done_from", "requires done_by", 'add done_by: "07:00"'));
  return ok(rules);
}

function parseRule(field: string, value: unknown): Parsed {
  if (field === "failing") return parseFailing(value);
  if (field === "done_by" || field === "done_from") return parseTimeOfDay(field, value);
  if (field === "remind") return parseRemind(value);
  const key = DURATIONS.get(field);
  if (key === undefined) {
    const hint = `fields: ${Object.keys(ALERT_SCHEMA.shape).join(", ")}`;
    return err(specError(`alert.${field}`, "is not a field of alert", hint));
  }
  const millis = parseDuration(value);
  if (!millis.ok) return err(specError(`alert.${field}`, millis.error));
  return isInRange(millis.value) ? ok({ [key]: millis.value }) : err(outOfRange(field));
}

function parseFailing(value: unknown): Parsed {
  if (typeof value === "boolean") return ok({ alertFailing: value });
  const failingRuns = typeof value === "number" && Number.isInteger(value) ? value : 0;
  if (failingRuns >= 1 && failingRuns <= FAILING_RUNS_MAX) {
    return ok({ alertFailing: true, failingRuns });
  }
  const message = `must be true, false or a number of runs from 1 to ${FAILING_RUNS_MAX}`;
  return err(specError("alert.failing", message, "failing: 3"));
}

function parseTimeOfDay(field: "done_by" | "done_from", value: unknown): Parsed {
  if (typeof value === "string" && /^([01]?\d|2[0-3]):[0-5]\d$/.test(value))
    return ok({ [field === "done_by" ? "doneBy" : "doneFrom"]: value.padStart(5, "0") });
  const message = "must be a time of day from 00:00 to 23:59, in the schedule's time zone";
  return err(specError(`alert.${field}`, message, `${field}: "07:00"`));
}

function parseRemind(value: unknown): Parsed {
  const millis = parseDuration(value);
  if (millis.ok && millis.value >= REMIND_MILLIS_MIN && isInRange(millis.value))
    return ok({ remindMillis: millis.value });
  return err(specError("alert.remind", "must be a duration from 1h to 400d", "remind: 1d"));
}

const isInRange = (millis: number): boolean =>
  Number.isSafeInteger(millis) && millis >= MILLIS_MIN && millis <= MILLIS_MAX;

const outOfRange = (field: string): SpecError =>
  specError(`alert.${field}`, "must be from 1s to 400d", "omit the field to turn the alert off");
