import { isMapping } from "../../lib/collections/is-mapping.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { formatNumber } from "../../model/job-fields/format-value.ts";
import { JOB_FIELDS } from "../../model/job-fields/job-fields.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { resultVariable } from "../../model/jobs/variable-name.ts";
import { parseAccept } from "../accept-field.ts";
import { parseDescription } from "../description.ts";
import type { Written } from "../document-error.ts";
import { parseDuration } from "../durations.ts";
import { checkCarry } from "../jobs/carry-rules.ts";
import { parseJobSpec } from "../jobs/parse-job-spec.ts";
import { type SpecError, specError } from "../jobs/spec-error.ts";
import { mapping } from "./each-job.ts";

/** Jobs by their names, which `after` uses; each is a job spec. */
export type FlowDocument = {
  readonly name: string;
  readonly description?: string;
  readonly jobs: readonly { readonly name: string; readonly spec: JobSpec }[];
};

const FIELDS = ["name", "description", "jobs", "finally", "timeout", "notify", "accept"];
const NAME = /^[A-Za-z0-9_][A-Za-z0-9_. -]{0,127}$/;
/** Unlike the names of its jobs, that of a flow never becomes a directory or a variable. */
const FLOW_NAME = /^[\p{L}\p{N}_][\p{L}\p{M}\p{N}_. -]{0,127}$/u;
const NAME_RULE = "digits, spaces, _ . and -, starting with a letter, a digit or _";
const EXAMPLE = "jobs: {build: {run: make}, test: {run: make test, after: build}}";

export const NOT_A_FLOW = specError("", "a flow must be a mapping", EXAMPLE);

/** The error names the first invalid field, by its path from the document's root. */
export function parseFlow(
  input: unknown,
  written: Written = () => null,
): Result<FlowDocument, SpecError> {
  if (!isMapping(input)) return err(NOT_A_FLOW);
  const { name = "flow" } = input;
  const unknown = Object.keys(input).find((field) => !FIELDS.includes(field));
  if (unknown !== undefined) {
    return err(
      specError(
        unknown,
        "is not a field of a flow",
        `fields: ${FIELDS.join(", ")}, parameters, defaults`,
      ),
    );
  }
  if (typeof name !== "string" || !FLOW_NAME.test(name)) {
    return err(specError("name", `must be 1 to 128 letters, ${NAME_RULE}`, "name: nightly"));
  }
  const accepted = parseAccept(input["accept"]);
  if (!accepted.ok) return accepted;
  const described = parseDescription(input["description"]);
  if (!described.ok) return described;
  const parsed = parseSteps(input, written);
  return parsed.ok ? ok({ name, ...described.value, jobs: parsed.value }) : parsed;
}

/** The fields that flows share with schedules that have `jobs`. */
type StepFields = Readonly<Partial<Record<"jobs" | "finally" | "timeout" | "notify", unknown>>>;

/** Parses `jobs` and `finally` into one list, in which each job has the flow's `timeout`. */
export function parseSteps(
  input: StepFields,
  written: Written = () => null,
): Result<FlowDocument["jobs"], SpecError> {
  const timeout = parseTimeout(input.timeout);
  if (!timeout.ok) return timeout;
  const main = parseSection("jobs", input, written);
  if (!main.ok) return main;
  const last = input.finally === undefined ? ok([]) : parseSection("finally", input, written);
  if (!last.ok) return last;
  const jobs = [...main.value, ...last.value].map(({ name, spec }) => ({
    name,
    spec: { ...spec, flowTimeoutMillis: timeout.value },
  }));
  const clash =
    sharedName(main.value, last.value) ?? sharedResult(jobs) ?? carryInFinally(last.value);
  return clash === null ? ok(jobs) : err(clash);
}

function parseTimeout(value: unknown): Result<number, SpecError> {
  if (value === undefined) return ok(0);
  const millis = parseDuration(value);
  if (!millis.ok) return err(specError("timeout", millis.error, "timeout: 3h"));
  const { min, max } = JOB_FIELDS.flowTimeoutMillis;
  if (millis.value >= min && millis.value <= max) return millis;
  const range = `${formatNumber("duration", min)} to ${formatNumber("duration", max)}`;
  return err(specError("timeout", `must be from ${range}`, "for no limit, leave it out"));
}

/** A sibling `notify` applies to each job that has none of its own. */
function parseSection(
  section: "jobs" | "finally",
  { [section]: input, notify }: StepFields,
  written: Written,
): Result<FlowDocument["jobs"], SpecError> {
  if (!isMapping(input) || Object.keys(input).length === 0) {
    const example = section === "jobs" ? EXAMPLE : "finally: {cleanup: {run: make clean}}";
    return err(specError(section, "must be a mapping of names to jobs", example));
  }
  const jobs: FlowDocument["jobs"][number][] = [];
  const shared = notify === undefined ? {} : { notify };
  for (const [name, document] of Object.entries(input)) {
    const field = `${section}.${name}`;
    if (!NAME.test(name)) {
      return err(specError(field, `must have a name of 1 to 128 ASCII letters, ${NAME_RULE}`));
    }
    const whole = isMapping(document) ? { name, ...shared, ...document } : document;
    const spec = parseJobSpec(whole, (path) => written([section, name, ...path]));
    if (!spec.ok)
      return err({ ...spec.error, field: errorPath(spec.error.field, field, document) });
    jobs.push({ name, spec: { ...spec.value, isFinally: section === "finally" } });
  }
  return ok(jobs);
}

function sharedName(main: FlowDocument["jobs"], last: FlowDocument["jobs"]): SpecError | null {
  const twice = last.find(({ name }) => main.some((job) => job.name === name));
  if (twice === undefined) return null;
  return specError(`finally.${twice.name}`, "is also the name of a job", "rename one of them");
}

/** A job is parsed before it is known to be in `finally`. */
function carryInFinally(last: FlowDocument["jobs"]): SpecError | null {
  for (const { name, spec } of last) {
    const error = checkCarry(spec);
    if (error !== null) return { ...error, field: `finally.${name}.${error.field}` };
  }
  return null;
}

/** `a-b` and `a_b` have the same variable, so one result would overwrite the other. */
function sharedResult(jobs: FlowDocument["jobs"]): SpecError | null {
  const withResult = new Set(jobs.filter(({ spec }) => spec.result !== "").map(({ name }) => name));
  for (const { name, spec } of jobs) {
    const before = spec.after.map(({ job }) => job).filter((job) => withResult.has(job));
    for (const [variable, names] of Map.groupBy(before, resultVariable)) {
      if (names.length === 1) continue;
      const message = `refers to ${names.join(" and ")}, whose results would share ${variable}`;
      const section = spec.isFinally ? "finally" : "jobs";
      return specError(`${section}.${name}.after`, message, "rename one of them");
    }
  }
  return null;
}

/** An error in a field that all jobs share is reported at that field, not at the job. */
function errorPath(wrong: string, job: string, document: unknown): string {
  if (wrong === "") return job;
  return /^notify\b/.test(wrong) && mapping(document)["notify"] === undefined
    ? wrong
    : `${job}.${wrong}`;
}
