import { err, ok, type Result } from "../../lib/result.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { resultVariable } from "../../model/variable-name.ts";
import type { Written } from "../document-error.ts";
import { parseJobSpec } from "../jobs/parse-job-spec.ts";
import { type SpecError, specError } from "../jobs/spec-error.ts";

/** Jobs by their names, which `after` uses; each is a job spec. */
export type FlowDocument = {
  readonly name: string;
  readonly jobs: readonly { readonly name: string; readonly spec: JobSpec }[];
};

const NAME = /^[A-Za-z0-9_][A-Za-z0-9_. -]{0,127}$/;
/** Unlike the names of its jobs, that of a flow never becomes a directory or a variable. */
const FLOW_NAME = /^[\p{L}\p{N}_][\p{L}\p{M}\p{N}_. -]{0,127}$/u;
const NAME_RULE = "digits, spaces, _ . and -, starting with a letter, a digit or _";
const EXAMPLE = "jobs: {build: {run: make}, test: {run: make test, after: build}}";

/** The error names the first invalid field, by its path from the document's root. */
export function parseFlow(
  input: unknown,
  written: Written = () => null,
): Result<FlowDocument, SpecError> {
  if (!isMapping(input)) return err(specError("", "a flow must be a mapping", EXAMPLE));
  const { name = "flow", jobs, notify, ...others } = input;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    return err(specError(unknown, "is not a field of a flow", "fields: name, jobs, notify"));
  }
  if (typeof name !== "string" || !FLOW_NAME.test(name)) {
    return err(specError("name", `must be 1 to 128 letters, ${NAME_RULE}`, "name: nightly"));
  }
  const parsed = parseJobs(jobs, notify, (path) => written(["jobs", ...path]));
  return parsed.ok ? ok({ name, jobs: parsed.value }) : parsed;
}

/** Parses `jobs`. A sibling `notify` applies to each job that has none of its own. */
export function parseJobs(
  input: unknown,
  notify: unknown,
  written: Written = () => null,
): Result<FlowDocument["jobs"], SpecError> {
  if (!isMapping(input) || Object.keys(input).length === 0) {
    return err(specError("jobs", "must be a mapping of names to jobs", EXAMPLE));
  }
  const jobs: FlowDocument["jobs"][number][] = [];
  for (const [name, document] of Object.entries(input)) {
    const field = `jobs.${name}`;
    if (!NAME.test(name)) {
      return err(specError(field, `must have a name of 1 to 128 ASCII letters, ${NAME_RULE}`));
    }
    const shared = notify === undefined ? {} : { notify };
    const whole = isMapping(document) ? { name, ...shared, ...document } : document;
    const spec = parseJobSpec(whole, (path) => written([name, ...path]));
    if (!spec.ok) return err({ ...spec.error, field: placeOf(spec.error.field, field, document) });
    jobs.push({ name, spec: spec.value });
  }
  const clash = sharedResult(jobs);
  return clash === null ? ok(jobs) : err(clash);
}

/** `a-b` and `a_b` have the same variable, so one result would overwrite the other. */
function sharedResult(jobs: FlowDocument["jobs"]): SpecError | null {
  const withResult = new Set(jobs.filter(({ spec }) => spec.result !== "").map(({ name }) => name));
  for (const { name, spec } of jobs) {
    const before = spec.after.map(({ job }) => job).filter((job) => withResult.has(job));
    for (const [variable, names] of Map.groupBy(before, resultVariable)) {
      if (names.length === 1) continue;
      const message = `refers to ${names.join(" and ")}, whose results would share ${variable}`;
      return specError(`jobs.${name}.after`, message, "rename one of them");
    }
  }
  return null;
}

/** An error in a field that all jobs share is reported at that field, not at the job. */
function placeOf(wrong: string, job: string, document: unknown): string {
  if (wrong === "") return job;
  const isOwn = isMapping(document) && document["notify"] !== undefined;
  return /^notify\b/.test(wrong) && !isOwn ? wrong : `${job}.${wrong}`;
}

const isMapping = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);
