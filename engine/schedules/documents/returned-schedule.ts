import { z } from "zod";
import type { Written } from "../../documents/document-error.ts";
import { mapping } from "../../documents/flows/each-job.ts";
import { firstIssue } from "../../documents/jobs/parse-job-spec.ts";
import { definitionDiffers, parseReturnedSpec } from "../../documents/jobs/returned-spec.ts";
import { type SpecError, specError } from "../../documents/jobs/spec-error.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { Values } from "../../model/job-fields/field.ts";
import { fieldSchemas } from "../../records/record-schema.ts";
import {
  renderedDigest,
  scheduleDefinition,
  timingFields,
  writtenNumbers,
  zoneField,
} from "../../records/schedule-definition.ts";
import {
  NEXT_RUN_FIELDS,
  type ScheduleSettings,
  SETTING_FIELDS,
  type SourceRecord,
} from "../../records/schedule-record.ts";

type ScheduleFile = {
  readonly fields: Values;
  readonly written: Written;
  /** The templates as they were when the schedule was applied. */
  readonly templates: SourceRecord["templates"];
};

/** Drops the fields that report a state. */
const scheduleSettings = z.object(fieldSchemas(SETTING_FIELDS));

/** The fields that earlier versions do not return. */
const LATER_FIELDS = { description: "", needs: [], except: [], alertFailing: false };

/** The schedule file for a record that nl returned. Fields that report its state are ignored. */
export function returnedScheduleFile(record: Values): Result<ScheduleFile, SpecError> {
  const parsed = parseSettings(record);
  if (!parsed.ok) return parsed;
  const settings = parsed.value;
  const { source } = settings;
  // A file cannot state the end of a pause, so applying it later would pause for ever.
  const paused = record["pausedUntil"] === undefined ? settings.paused : undefined;
  const error = rejectRendered(record, settings);
  if (error !== null) return err(error);
  const derived = scheduleDefinition(settings);
  const { definition = derived } = record;
  if (!Bun.deepEquals(definition, derived)) return err(definitionDiffers("the other fields"));
  return ok({
    fields: {
      ...(source ? { ...timingFields(settings), ...source.fields } : derived),
      ...zoneField(settings),
      paused,
    },
    written: source ? writtenNumbers(source) : () => null,
    templates: source?.templates ?? {},
  });
}

function parseSettings(record: Values): Result<ScheduleSettings, SpecError> {
  const known = ["api", ...Object.keys(NEXT_RUN_FIELDS)];
  const unknown = Object.keys(record).find((field) => !known.includes(field));
  if (unknown !== undefined) {
    const hint = `fields: ${Object.keys(SETTING_FIELDS).join(", ")}`;
    return err(specError(unknown, "is not a field of a printed schedule", hint));
  }
  const jobs: Values[] = [];
  for (const [position, job] of [record["jobs"]].flat().map(mapping).entries()) {
    const field = `jobs.${position}.spec`;
    if (!job["spec"])
      return err(specError(field, "is missing", `nl schedule get ${record["name"]}`));
    const spec = parseReturnedSpec(job["spec"]);
    if (!spec.ok) return err({ ...spec.error, field: `${field}.${spec.error.field}` });
    jobs.push({ ...job, spec: spec.value });
  }
  const whole = { ...LATER_FIELDS, ...record, jobs };
  const parsed = scheduleSettings.safeParse(whole, { reportInput: true });
  return parsed.success
    ? ok(parsed.data as ScheduleSettings)
    : err(firstIssue(parsed.error.issues, () => null));
}

/** With parameters, `jobs` only shows what the source gives with the default values. */
function rejectRendered(record: Values, settings: ScheduleSettings): SpecError | null {
  const { source, parameters, jobs } = settings;
  if (source !== undefined) {
    if (source.digest === renderedDigest(record)) return null;
    const message = "and parameters are rendered from source, and cannot be edited";
    return specError("jobs", message, "make the change in source.fields");
  }
  if (parameters.length > 0) {
    const hint = "get the schedule as its owner, or apply the file that it came from";
    return specError("source", "is missing, and a schedule with parameters needs it", hint);
  }
  const names = new Set(jobs.map(({ name }) => name));
  return names.size === jobs.length ? null : specError("jobs", "must have different names");
}
