import { dailyAt } from "../../calendar/correct-cron.ts";
import { instantOf } from "../../calendar/periods.ts";
import { timezoneError } from "../../calendar/time-zones.ts";
import { parseAccept } from "../../documents/accept-field.ts";
import { acceptedNames } from "../../documents/checks.ts";
import type { Fields, Written } from "../../documents/document-error.ts";
import { parseDuration } from "../../documents/durations.ts";
import { mapping, STEP_PARTS } from "../../documents/flows/each-job.ts";
import { parseSteps } from "../../documents/flows/flow-document.ts";
import { FIELD_DESCRIPTIONS } from "../../documents/jobs/field-descriptions.ts";
import { parseJobSpec } from "../../documents/jobs/parse-job-spec.ts";
import { notOneOf, type SpecError, specError } from "../../documents/jobs/spec-error.ts";
import { isMapping } from "../../lib/collections/is-mapping.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { nearest } from "../../lib/text/nearest.ts";
import { joinCron } from "../../lib/time/cron-list.ts";
import type { ScheduleDefinition, When } from "../model/schedule.ts";
import { SCHEDULE_FIELDS } from "../model/schedule-fields.ts";
import { groupOptions } from "../model/schedule-options.ts";
import { parseOptions } from "./option-syntax.ts";
import { rejectSchedule, rejectTriggers } from "./schedule-rules.ts";
import { parseTriggers } from "./trigger-fields.ts";

/** `readSchedule` resolves the other two, so here they are unknown fields. */
const FIELDS = Object.keys(SCHEDULE_FIELDS).filter(
  (field) => field !== "parameters" && field !== "defaults",
);

/** Parses one schedule of a file. The error's field path is relative to the schedule. */
export function parseSchedule(
  name: string,
  input: unknown,
  written: Written = () => null,
): Result<ScheduleDefinition, SpecError> {
  if (!isMapping(input)) {
    return err(specError("", "a schedule must be a mapping", 'cron: "15 2 * * *"'));
  }
  const reader = new FieldReader(input);
  const timezone = reader.text("timezone") ?? "UTC";
  const options = parseOptions(input);
  if (!options.ok) return options;
  const { run, ...grouped } = groupOptions(options.value);
  const triggers = parseTriggers(input);
  if (!triggers.ok) return triggers;
  const schedule = {
    name,
    ...run,
    ...grouped,
    ...triggers.value,
    timezone,
    when: reader.when(timezone),
    paused: reader.paused(),
  };
  const wrong = reader.cause ?? rejectTriggers(schedule);
  if (wrong !== null) return err(wrong);
  const jobs = readJobs(name, input, written);
  if (!jobs.ok) return jobs;
  const accepted = parseAccept(
    acceptedNames([input, ...stepsOf(input)].map(({ accept }) => accept)),
  );
  if (!accepted.ok) return accepted;
  const whole = { ...schedule, ...accepted.value, jobs: jobs.value };
  const error = rejectSchedule(whole);
  return error === null ? ok(whole) : err(error);
}

/** Only a schedule stores `accept`, so it takes over that of its steps and their templates. */
const stepsOf = (input: Fields): readonly Fields[] =>
  STEP_PARTS.flatMap((part) => Object.values(mapping(input[part])).map(mapping));

type Jobs = ScheduleDefinition["jobs"];

function readJobs(name: string, input: Fields, written: Written): Result<Jobs, SpecError> {
  const own = Object.entries(input).filter(([field]) => !FIELDS.includes(field));
  const error = own.map(([field]) => misspelt(field)).find((one) => one !== null);
  if (error != null) return err(error);
  if (input["jobs"] === undefined && input["finally"] !== undefined) {
    return err(specError("finally", "requires jobs", "move the job's fields to jobs: {NAME: {…}}"));
  }
  if (input["jobs"] === undefined) return readSingleJob(name, Object.fromEntries(own), written);
  const misplaced = own.find(([field]) => field !== "notify" && field !== "timeout");
  if (misplaced !== undefined) {
    return err(
      specError(misplaced[0], "cannot be combined with jobs", "set it in defaults, or in each job"),
    );
  }
  return parseSteps(input, written);
}

/** A schedule is named by its key; a `name` field would show a different name in job lists. */
function readSingleJob(name: string, fields: unknown, written: Written): Result<Jobs, SpecError> {
  const spec = parseJobSpec(isMapping(fields) ? { name, ...fields } : fields, written);
  return spec.ok ? ok([{ name, spec: spec.value }]) : spec;
}

/** Job fields are validated by the job schema. */
function misspelt(field: string): SpecError | null {
  if (Object.hasOwn(FIELD_DESCRIPTIONS, field)) return null;
  if (
    Object.values(SCHEDULE_FIELDS.alert.options).some((one) => "part" in one && one.part === field)
  )
    return specError(field, "is a field of alert", `write alert: {${field}: …}`);
  const suggestion =
    field === "depends_on" ? "needs" : nearest(field, Object.keys(SCHEDULE_FIELDS));
  return suggestion === null
    ? null
    : specError(field, "is not a field of a schedule", `did you mean ${suggestion}?`);
}

/** Weeks are no unit of `every`, because they suggest a fixed weekday and time. */
function weeksHint(value: unknown): string {
  const [, weeks] = /^(\d+) ?w(?:eeks?)?$/.exec(String(value)) ?? [];
  if (weeks === undefined) return "";
  return `use ${7 * Number(weeks)}d, which counts from now; for a fixed weekday, see nl help schedules`;
}

/** Reads fields one at a time, and keeps the first error. */
class FieldReader {
  readonly #fields: Fields;
  cause: SpecError | null = null;

  constructor(fields: Fields) {
    this.#fields = fields;
  }

  text(field: string): string | null {
    const value = this.#fields[field];
    if (value === undefined || typeof value === "string") return value ?? null;
    const hint = typeof value === "object" ? "" : `quote it: "${String(value)}"`;
    this.#reject(specError(field, "must be a string", hint));
    return null;
  }

  duration(field: string): number | null {
    const value = this.#fields[field];
    if (value === undefined) return null;
    const parsed = parseDuration(value);
    if (parsed.ok) return parsed.value;
    this.#reject(specError(field, parsed.error, weeksHint(value)));
    return null;
  }

  when(timezone: string): When {
    const given = ["cron", "every", "at"].filter((field) => this.#fields[field] !== undefined);
    const [cron, everyMillis] = [this.#cron(), this.duration("every")];
    const [first, second] = given;
    if (first === undefined) return { kind: "none" };
    if (second !== undefined) {
      const message = `cannot be combined with ${second}`;
      this.#reject(specError(first, message, "set exactly one of cron, every and at"));
    }
    if (cron !== null) return { kind: "cron", cron };
    if (everyMillis !== null) return { kind: "every", everyMillis };
    return this.#at(timezone);
  }

  paused(): boolean | null {
    const value = this.#fields["paused"];
    if (value === undefined || typeof value === "boolean") return value ?? null;
    this.#reject(notOneOf("paused", ["true", "false"], value));
    return null;
  }

  #cron(): string | null {
    const value = this.#fields["cron"];
    if (value === undefined) return null;
    const items: unknown[] = Array.isArray(value) ? value : [value];
    if (items.length > 0 && items.every((item) => typeof item === "string")) return joinCron(items);
    const message = "must be a quoted expression, or a list of them";
    this.#reject(specError("cron", message, 'for example ["30 6 * * *", "0 15 * * *"]'));
    return null;
  }

  #at(timezone: string): When {
    const text = this.text("at") ?? "";
    const zone = timezoneError(timezone);
    if (zone !== null) this.#reject(specError("timezone", zone.message, zone.suggestion));
    const at = this.cause === null ? instantOf(text, timezone) : null;
    if (at === null) {
      const daily = dailyAt(text);
      const hint = daily === null ? "at: 2026-12-24 18:00" : `to run daily, use cron: "${daily}"`;
      this.#reject(specError("at", `"${text}" is not a valid time`, hint));
    }
    return { kind: "at", at: at ?? (0 as NonNullable<typeof at>) };
  }

  #reject(error: SpecError): void {
    this.cause ??= error;
  }
}
