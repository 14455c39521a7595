import type { Fields, Written } from "../../documents/document-error.ts";
import { STEP_PARTS } from "../../documents/flows/each-job.ts";
import { expandFlow, type FlowReading, invalid, pick } from "../../documents/flows/expand-flow.ts";
import { withFlowTemplate } from "../../documents/flows/flow-template.ts";
import { withoutResumes } from "../../documents/flows/without-resumes.ts";
import { specError } from "../../documents/jobs/spec-error.ts";
import { isScheduleRecord } from "../../documents/returned-records.ts";
import {
  definitionOfTemplate,
  type Parameter,
  parseParameters,
  parseTemplate,
} from "../../documents/templates/template.ts";
import {
  type FindTemplate,
  type TemplateTypeError,
  typedJob,
} from "../../documents/templates/typed-jobs.ts";
import { isMapping } from "../../lib/collections/is-mapping.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { tryParseJson } from "../../lib/text/try-parse-json.ts";
import { schemaOf } from "../../records/record-schema.ts";
import { type SourceRecord, STORED_SOURCE } from "../../records/schedule-record.ts";
import type { ScheduleDefinition } from "../model/schedule.ts";
import { returnedScheduleFile } from "./returned-schedule.ts";
import { parseSchedule } from "./schedule-document.ts";

type Reading = Pick<FlowReading, "written" | "find">;
type Read<T> = Promise<Result<T, TemplateTypeError>>;

/** The fields that the jobs of a run are rendered from. */
const RUN_FIELDS = ["parameters", "defaults", "notify", "timeout", ...STEP_PARTS];

type Source = Omit<SourceRecord, "digest">;

/** Reads one schedule of a file, with its parameters, defaults and templates. */
export async function readSchedule(
  name: string,
  document: unknown,
  reading: Reading,
): Read<ScheduleDefinition> {
  if (!isMapping(document)) return parsed(name, document, reading.written);
  if (isScheduleRecord(document)) return readReturned(name, document, reading);
  if (document["type"] === undefined && document["jobs"] === undefined)
    return readSingleJob(name, document, reading);
  const whole = await withFlowTemplate(document, { ...reading, noun: "schedule" });
  if (!whole.ok) return whole;
  const { fields: all, written } = whole.value;
  if (all["jobs"] === undefined) return readSingleJob(name, document, reading);
  const missing = missingDefault(all, written);
  if (missing !== null) return missing;
  const templates: Source["templates"] = {};
  const find: FindTemplate = async (type) => {
    const found = await reading.find(type);
    if (!found.ok) return found;
    const { template, version } = found.value;
    templates[type] = { definition: definitionOfTemplate(template), version };
    return found;
  };
  const read = await render(name, all, { written, find, given: {} });
  if (!read.ok) return read;
  const { schedule, parameters } = read.value;
  if (parameters.length === 0) return ok(schedule);
  const fields = pick(all, RUN_FIELDS);
  const numbers = Object.fromEntries(respelled(fields, [], written));
  return ok({ ...schedule, source: JSON.stringify({ fields, templates, numbers }) });
}

async function readReturned(
  name: string,
  record: Fields,
  reading: Reading,
): Read<ScheduleDefinition> {
  const file = returnedScheduleFile(record);
  if (!file.ok) return invalid(file.error);
  const { fields, written, templates } = file.value;
  const find: FindTemplate = (type) =>
    Object.hasOwn(templates, type) ? storedTemplates(templates)(type) : reading.find(type);
  return readSchedule(name, fields, { written, find });
}

const storedTemplates =
  (templates: Source["templates"]): FindTemplate =>
  (type) => {
    const one = Object.hasOwn(templates, type) ? templates[type] : undefined;
    const template = one === undefined ? null : parseTemplate(one.definition);
    return Promise.resolve(
      one !== undefined && template?.ok === true
        ? ok({ template: template.value, version: one.version })
        : invalid(specError("source", `lacks the template ${type}`)),
    );
  };

type Rendered = {
  readonly schedule: ScheduleDefinition;
  readonly parameters: readonly Parameter[];
};

/** Renders the `source` of a schedule with the given values. Only its jobs are meaningful. */
export async function renderSource(
  { name, source }: { readonly name: string; readonly source: string },
  given: FlowReading["given"],
): Read<Rendered> {
  const stored = schemaOf(STORED_SOURCE).safeParse(tryParseJson(source)).data;
  if (stored === undefined) return invalid(specError("source", "is not the source of a schedule"));
  const { fields, templates, numbers } = stored;
  const find = storedTemplates(templates);
  const written: Written = (path) => numbers[JSON.stringify(path)] ?? null;
  const document = withoutResumes(pick(fields, RUN_FIELDS));
  return render(name, { ...document, every: "1h" }, { written, find, given });
}

async function render(
  name: string,
  document: Fields,
  reading: Omit<FlowReading, "noun">,
): Read<Rendered> {
  const expanded = await expandFlow(document, { ...reading, noun: "schedule" });
  if (!expanded.ok) return expanded;
  const { fields, written, locate, parameters } = expanded.value;
  const schedule = parseSchedule(name, fields, written);
  return schedule.ok
    ? ok({ schedule: schedule.value, parameters })
    : invalid(locate(schedule.error));
}

async function readSingleJob(
  name: string,
  job: Fields,
  reading: Reading,
): Read<ScheduleDefinition> {
  const example = "jobs: {main: {run: …}}";
  if (Array.isArray(job["parameters"]) && job["type"] === undefined) {
    return invalid(specError("parameters", "can be declared only next to jobs", example));
  }
  if (job["parameters"] !== undefined && job["type"] === undefined) {
    return invalid(specError("parameters", "requires type or jobs", "type: NAME"));
  }
  if (job["defaults"] !== undefined)
    return invalid(specError("defaults", "requires jobs", example));
  const typed =
    job["type"] === undefined
      ? ok(job)
      : await typedJob(job, { ...reading, path: [], hasName: true });
  return typed.ok ? parsed(name, typed.value, reading.written) : typed;
}

function parsed(
  name: string,
  document: unknown,
  written: Written,
): Result<ScheduleDefinition, TemplateTypeError> {
  const schedule = parseSchedule(name, document, written);
  return schedule.ok ? schedule : err({ kind: "written", path: [], cause: schedule.error });
}

function missingDefault(fields: Fields, written: Written): Result<never, TemplateTypeError> | null {
  const declared = parseParameters(fields["parameters"] ?? [], written);
  const open = declared.ok && declared.value.find((one) => one.required && one.default === null);
  if (!open) return null;
  const message = `${open.name} has no value for scheduled runs`;
  const hint = `give it a default, or next to type: parameters: {${open.name}: …}`;
  return invalid(specError("parameters", message, hint));
}

function respelled(value: unknown, path: readonly string[], written: Written): [string, string][] {
  if (typeof value === "object" && value !== null) {
    return Object.entries(value).flatMap(([key, inner]) =>
      respelled(inner, [...path, key], written),
    );
  }
  const text = typeof value === "number" ? written(path) : null;
  return text === null || text === `${value}` ? [] : [[JSON.stringify(path), text]];
}
