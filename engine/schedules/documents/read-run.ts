import type { Fields, Written } from "../../documents/document-error.ts";
import { mapping } from "../../documents/flows/each-job.ts";
import { type FlowReading, invalid } from "../../documents/flows/expand-flow.ts";
import type { FlowDocument } from "../../documents/flows/flow-document.ts";
import { withFlowTemplate } from "../../documents/flows/flow-template.ts";
import { readFlow } from "../../documents/flows/read-flow.ts";
import { specError } from "../../documents/jobs/spec-error.ts";
import { parseTime } from "../../documents/parse-time.ts";
import { valuesOf } from "../../documents/templates/parameter-values.ts";
import { parseParameters, parseTemplate } from "../../documents/templates/template.ts";
import type { FindTemplate, TemplateTypeError } from "../../documents/templates/typed-jobs.ts";
import { isMapping } from "../../lib/collections/is-mapping.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { localDate } from "../../lib/time/local-time.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { nextInstant } from "../calendar/instants.ts";
import type { ScheduleDefinition } from "../model/schedule.ts";
import { readSchedule, renderSource } from "./read-schedule.ts";

type Values = FlowReading["given"];
type Read<T> = Promise<Result<T, TemplateTypeError>>;

type Reading = Omit<FlowReading, "noun"> & {
  /** The values of an earlier run. Those that the document no longer declares are dropped. */
  readonly kept?: Values;
};

/** `timing` is null for a flow file. */
export type RunDocument = FlowDocument & {
  readonly timing: Pick<ScheduleDefinition, "when" | "timezone" | "needs"> | null;
};

export const hasSchedules = (document: unknown): document is Fields =>
  isMapping(document) && Object.hasOwn(document, "schedules");

/** Drops all schedules of a file but the one with this name, or else the only one. */
export function selectSchedule(
  document: Fields,
  { name, isRequired }: { readonly name: string; readonly isRequired: boolean },
): Result<Fields, TemplateTypeError> {
  const schedules = mapping(document["schedules"]);
  const names = Object.keys(schedules);
  const [only] = names.length === 1 && !isRequired ? names : [];
  const chosen = names.includes(name) ? name : only;
  if (chosen !== undefined) return ok({ ...document, schedules: { [chosen]: schedules[chosen] } });
  if (names.length === 0) return invalid(specError("schedules", "must be a mapping of schedules"));
  const message = name === "" ? "has more than one schedule" : `has no schedule ${name}`;
  return invalid(
    specError("schedules", message, `choose one with --schedule: ${names.join(", ")}`),
  );
}

/** Reads the steps of one run from a flow file, or from a file with one schedule. */
export async function readRun(document: unknown, reading: Reading): Read<RunDocument> {
  if (hasSchedules(document)) return readScheduledRun(document, reading);
  const kept = await keptInFlow(document, reading);
  const flow = await readFlow(document, { ...reading, given: { ...kept, ...reading.given } });
  return flow.ok ? ok({ ...flow.value, timing: null }) : flow;
}

type Declared = { readonly name: string; readonly type: string };

/** A parameter without a value is passed as empty text, which only a string accepts as given. */
export const keptValues = (parameters: readonly Declared[], kept: Values): Values =>
  Object.fromEntries(
    Object.entries(kept).filter(([name, value]) =>
      parameters.some((one) => one.name === name && (value !== "" || one.type === "string")),
    ),
  );

/** Errors are left to `readFlow`. */
async function keptInFlow(document: unknown, reading: Reading): Promise<Values> {
  if (reading.kept === undefined || !isMapping(document)) return {};
  const whole = await withFlowTemplate(document, { ...reading, noun: "flow" });
  if (!whole.ok) return {};
  const declared = parseParameters(whole.value.fields["parameters"] ?? [], whole.value.written);
  return declared.ok ? keptValues(declared.value, reading.kept) : {};
}

async function readScheduledRun(document: Fields, reading: Reading): Read<RunDocument> {
  const [name = "", value] = Object.entries(mapping(document["schedules"]))[0] ?? [];
  const path = ["schedules", name];
  const find = withOwnTemplates(document, reading);
  const written: Written = (inner) => reading.written([...path, ...inner]);
  const read = await readSchedule(name, value, { written, find });
  if (!read.ok) return err(inSchedule(read.error, path));
  const jobs = await withValues(read.value, reading);
  if (!jobs.ok) return err(inSchedule(jobs.error, path));
  const { when, timezone, needs = [], description } = read.value;
  return ok({
    name,
    ...(description && { description }),
    jobs: jobs.value,
    timing: { when, timezone, needs },
  });
}

const inSchedule = (error: TemplateTypeError, path: readonly string[]): TemplateTypeError =>
  error.kind === "written" && error.path[0] !== "templates"
    ? { ...error, path: [...path, ...error.path] }
    : error;

async function withValues(
  { name, jobs, source = "" }: ScheduleDefinition,
  { given, kept = {} }: Reading,
): Read<FlowDocument["jobs"]> {
  if (source === "") {
    const checked = valuesOf([], given, "schedule");
    return checked.ok ? ok(jobs) : invalid(checked.error);
  }
  const defaults = await renderSource({ name, source }, {});
  if (!defaults.ok) return defaults;
  const values = { ...keptValues(defaults.value.parameters, kept), ...given };
  const rendered = await renderSource({ name, source }, values);
  return rendered.ok ? ok(rendered.value.schedule.jobs) : rendered;
}

/** A template in the document overrides the cluster's, which may be older. */
function withOwnTemplates(
  document: unknown,
  { find, written }: Pick<Reading, "find" | "written">,
): FindTemplate {
  const own = mapping(mapping(document)["templates"]);
  return async (name) => {
    if (!Object.hasOwn(own, name)) return find(name);
    const path = ["templates", name];
    const template = parseTemplate(mapping(own[name]), (inner) => written([...path, ...inner]));
    return template.ok
      ? ok({ template: template.value, version: "" })
      : invalid(template.error, path);
  };
}

export type ScheduledTime = {
  readonly schedule: string;
  readonly at: UnixMillis;
  readonly timezone: string;
  readonly anyTimeOfDay: boolean;
};

/**
 * The scheduled time for `date`, which is a date or a time in the schedule's time zone. A date
 * stands for the schedule's first time on that day, or else for midnight. Without one, a schedule
 * runs for `now`, and a flow file has no scheduled time.
 */
export function scheduledTime(
  { name: schedule, timing }: RunDocument,
  { date, now }: { readonly date: string | null; readonly now: UnixMillis },
): Result<ScheduledTime | undefined, NlError> {
  const timezone = timing?.timezone ?? "UTC";
  if (date === null) {
    return ok(timing === null ? undefined : { schedule, at: now, timezone, anyTimeOfDay: true });
  }
  const time = parseTime(date, { now, timezone, prefersDate: true });
  if (!time.ok || time.value.from <= 0) {
    const problem = time.ok ? "is not a date since 1970" : time.error;
    return failWith("invalid_argument", `date: "${date}" ${problem}`);
  }
  const { text, from: start, isDate: anyTimeOfDay } = time.value;
  const before = (start - 1) as UnixMillis;
  const isCron = anyTimeOfDay && timing?.when.kind === "cron";
  const first = isCron ? nextInstant({ ...timing, startsAt: before }, before) : null;
  const at = first !== null && localDate(first, timezone) === text ? first : start;
  return ok({ schedule, at, timezone, anyTimeOfDay });
}
