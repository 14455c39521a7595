import type { z } from "zod";
import { isMapping } from "../../lib/collections/is-mapping.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { nearest } from "../../lib/text/nearest.ts";
import { type Defaultable, withExplicit } from "../../model/job-fields/explicit-fields.ts";
import {
  defaultAmong,
  type Field,
  type Fields,
  isNumeric,
  type Values,
} from "../../model/job-fields/field.ts";
import type { CustomKey } from "../../model/job-fields/field-list.ts";
import { JOB_FIELDS } from "../../model/job-fields/job-fields.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { nameOfProgram } from "../../model/jobs/default-name.ts";
import { type Limit, withGivenLimits } from "../../model/jobs/here.ts";
import { parseAccept } from "../accept-field.ts";
import type { Written } from "../document-error.ts";
import { DEPTH_MAX, TOO_DEEP } from "../document-error.ts";
import { CUSTOM_SYNTAX } from "./custom-syntax.ts";
import { FIELD_DESCRIPTIONS } from "./field-descriptions.ts";
import { parseNumberField } from "./field-rules.ts";
import { HAS_RESUMES, HERE_HAS_NETWORK } from "./here-rules.ts";
import { jobFileSchema } from "./job-file-schema.ts";
import { parseResult } from "./relation-syntax.ts";
import { notOneOf, type SpecError, specError } from "./spec-error.ts";
import { PLAIN_HAS_NETWORK, validateSpec } from "./spec-rules.ts";

/**
 * Parses job files. Importing zod costs 58 ms, so load this module only when there is a document to
 * read. The values are validated in `spec-rules.ts`, which the server runs as well.
 */

const jobSpecDocument = jobFileSchema("parse");

/**
 * Parses one job spec; the error names the first invalid field. With `written`, errors quote a value
 * as the document spells it, because `3.10` and `3.1` are different versions.
 */
export function parseJobSpec(
  input: unknown,
  written: Written = () => null,
): Result<JobSpec, SpecError> {
  const inputError = checkInput(input);
  if (inputError !== null) return err(inputError);
  // The checks read `accept` in the document, so a spec does not have it.
  const { accept, ...own } = input as Values;
  const accepted = parseAccept(accept);
  if (!accepted.ok) return accepted;
  const result = parseShape(own);
  if (!result.success) return err(firstIssue(result.error.issues, written));
  const fields = readFields(JOB_FIELDS, "", { document: result.data, written });
  if (!fields.ok) return fields;
  const source = parseResult(result.data["result"]);
  if (!source.ok) return source;
  const { name, run } = result.data as { readonly name?: string; readonly run?: string };
  // A spec has 70 fields, so each copy counts in a large file.
  const whole = Object.assign(fields.value as JobSpec, source.value, {
    name: name ?? nameOfProgram(run ?? (fields.value as JobSpec).command[0] ?? ""),
  });
  const read = withGivenLimits(whole, (limit) => hasLimit(result.data, limit));
  return validateSpec(withExplicit(read, (field) => hasField(result.data, field)));
}

/** A job sets few of the fields, so only those are parsed. The whole schema decides the first error. */
function parseShape(document: Values): z.ZodSafeParseResult<Values> {
  const { shape } = jobSpecDocument;
  const data: Record<string, unknown> = {};
  for (const name in document) {
    const field = Object.hasOwn(shape, name) ? shape[name].safeParse(document[name]) : null;
    if (!field?.success) return jobSpecDocument.safeParse(document, { reportInput: true });
    data[name] = field.data;
  }
  return { success: true, data };
}

const hasField = (document: Values, field: Defaultable): boolean =>
  field === "memory" ? hasLimit(document, "memoryBytes") : document[field] !== undefined;

function hasLimit(document: Values, limit: Limit): boolean {
  if (limit === "timeoutMillis") return document["timeout"] !== undefined;
  const resources = (document["resources"] ?? {}) as Values;
  return resources[JOB_FIELDS.resources.fields[limit].name] !== undefined;
}

/** The paths at which `input` has a value of the wrong type, such as text for a number. */
export function pathsOfNumbers(input: unknown): ReadonlySet<string> {
  const issues = jobSpecDocument.safeParse(input).error?.issues ?? [];
  return new Set(issues.filter(({ code }) => code === "invalid_type").map(pathOf));
}

const pathOf = ({ path }: Issue): string => path.join(".");

function checkInput(input: unknown): SpecError | null {
  if (!isMapping(input)) {
    return specError("", "a job spec must be a mapping of fields", "run: echo hello");
  }
  const { driver, network, here } = input;
  if (driver === "plain" && network === "none") return PLAIN_HAS_NETWORK;
  if (here && network === "none") return HERE_HAS_NETWORK;
  return rejectLossy(input, []);
}

/** zod silently drops the key `__proto__`, and encoding replaces a lone surrogate with U+FFFD. */
function rejectLossy(value: object, path: readonly string[]): SpecError | null {
  if (path.length > DEPTH_MAX) return specError("", TOO_DEEP);
  for (const key of Object.keys(value)) {
    const inner: unknown = Reflect.get(value, key);
    const here = [...path, key];
    if (key === "__proto__") return specError(here.join("."), "is reserved", "choose another name");
    const error = rejectValue(inner, here);
    if (error !== null) return error;
  }
  return null;
}

function rejectValue(value: unknown, path: readonly string[]): SpecError | null {
  const isText = typeof value !== "string" || value.isWellFormed();
  if (!isText || path.at(-1)?.isWellFormed() === false) {
    return specError(path.join("."), "is not valid UTF-8", "pass binary data in files, as base64");
  }
  return typeof value === "object" && value !== null ? rejectLossy(value, path) : null;
}

/** `document` has passed the schema. */
type Source = { readonly document: Values; readonly written: Written };

/** A job sets few of the fields, so the values of all others are computed once. */
type Table = {
  readonly rows: ReadonlyMap<string, Row>;
  /** These are read even if they are absent, because they are required or their default depends on others. */
  readonly dependent: readonly Row[];
  readonly defaults: Values;
};

type Row = Pick<Target, "key" | "field"> & {
  readonly name: string;
  readonly position: number;
  readonly isDependent: boolean;
};

const tables = new WeakMap<Fields, Table>();

const NOTHING_WRITTEN: Source = { document: {}, written: () => null };

function tableOf(fields: Fields): Table {
  const defaults: Record<string, unknown> = {};
  const rows = Object.entries(fields).map(([key, field], position) => {
    const absent = readField({ key, field, path: "", siblings: {} }, undefined, NOTHING_WRITTEN);
    const isDependent = !absent.ok || (isNumeric(field) && field.defaultAtLeast !== undefined);
    defaults[key] = absent.ok ? absent.value : undefined;
    return { key, field, name: field.name ?? "", position, isDependent };
  });
  const optional = rows.filter(({ isDependent }) => !isDependent);
  return {
    rows: new Map(optional.map((row) => [row.name, row])),
    dependent: rows.filter(({ isDependent }) => isDependent),
    defaults,
  };
}

function readFields(fields: Fields, prefix: string, source: Source): Result<Values, SpecError> {
  const { rows, dependent, defaults } = tables.getOrInsertComputed(fields, tableOf);
  const { document } = source;
  const values = { ...defaults };
  const given = [...dependent];
  for (const name in document) {
    const row = rows.get(name);
    if (row !== undefined) given.push(row);
  }
  for (const { key, field, name } of given.sort((a, b) => a.position - b.position)) {
    const target = { key, field, path: prefix + name, siblings: values };
    const value = readField(target, document[name], source);
    if (!value.ok) return value;
    values[key] = value.value;
  }
  return ok(values);
}

type Target = {
  readonly key: string;
  readonly field: Field;
  readonly path: string;
  /** The fields of the same group that have been read. */
  readonly siblings: Values;
};

function readField(
  { key, field, path, siblings }: Target,
  input: unknown,
  source: Source,
): Result<unknown, SpecError> {
  if (field.type === "custom") return CUSTOM_SYNTAX[key as CustomKey].parse(input, source);
  if (field.type === "group") {
    return readFields(field.fields, `${path}.`, { ...source, document: (input ?? {}) as Values });
  }
  if (!isNumeric(field)) return ok(plainValue(field, input));
  if (input === undefined) return ok(defaultAmong(field, siblings));
  return parseNumberField(path, field, input);
}

function plainValue(field: Field, input: unknown): unknown {
  if (input === undefined) return field.default ?? (field.type === "mapping" ? {} : "");
  if (field.type === "text" && Array.isArray(input)) return input.join();
  if (field.type !== "list" || !isMapping(input)) return input;
  return Object.entries(input).map(([key, value]) => (value === "" ? key : `${key}=${value}`));
}

type Issue = z.core.$ZodIssue;

export function firstIssue(issues: readonly Issue[], written: Written): SpecError {
  const [issue] = issues;
  if (issue === undefined) return specError("", "the spec is not valid");
  const path = issue.path.map(String);
  const field = path.join(".");
  switch (issue.code) {
    case "unrecognized_keys":
      return unknownKey(path, issue.keys[0] ?? "");
    case "invalid_type":
      return wrongType(field, issue.expected, { value: issue.input, text: written(path) });
    case "invalid_value":
      return notOneOf(field, issue.values.map(String), issue.input);
    case "invalid_union": {
      const item = Array.isArray(issue.input) && issue.errors.flat().find((one) => one.path.length);
      if (item) return firstIssue([{ ...item, path: [...issue.path, ...item.path] }], written);
      return wrongType(field, "string", { value: issue.input, text: written(path) });
    }
    default:
      return specError(field, issue.message);
  }
}

/** The names that may appear in the group `parent`, or at the top level if it is empty. */
const namesIn = (parent: string): readonly string[] =>
  Object.keys(FIELD_DESCRIPTIONS)
    .map((path) => path.split("."))
    .filter((parts) => parts.slice(0, -1).join(".") === parent)
    .map((parts) => parts.at(-1) ?? "");

/** Field names of other tools, with their equivalent here. */
const SYNONYMS: Readonly<Record<string, string>> = {
  args: "command",
  depends_on: "after",
  needs: "after",
  affinity: "prefer",
  constraint: "require",
  constraints: "require",
  node: "require",
  policy: "placement",
  argv: "command",
  cmd: "command",
  cpu: "resources.cpu",
  environment: "env",
  mem: "resources.memory",
  memory: "resources.memory",
  mounts: "volumes",
  network_mode: "network",
  pids: "resources.pids",
  script: "run",
  shell: "run",
  working_dir: "workdir",
};

function unknownKey(path: readonly string[], key: string): SpecError {
  const parent = path.join(".");
  const field = [...path, key].join(".");
  const known = namesIn(parent);
  if (field === "interactive") {
    const hint = "use nl run -i, POST /v1/jobs?interactive, or stdin: TEXT";
    return specError(field, "cannot be set in a job file", hint);
  }
  if (field === "resumes") return HAS_RESUMES;
  if (field === "env_file") {
    const hint =
      'list the variables under env or secrets, or start run with "set -a; . ./FILE" for an uploaded file';
    return specError(field, "is not a field of a job spec", hint);
  }
  const synonym = parent === "" && Object.hasOwn(SYNONYMS, key) ? SYNONYMS[key] : undefined;
  const suggestion = synonym ?? nearest(key, known);
  return specError(
    field,
    "is not a field of a job spec",
    suggestion === null ? `known fields: ${known.join(", ")}` : `did you mean ${suggestion}?`,
  );
}

type Input = { readonly value: unknown; readonly text: string | null };

/** Fields in which `false` or `null` may be meant as text. In the others they mean "not set". */
const FREE_TEXT = /^(?:run|command|entrypoint|name|description|stdin|env|labels|files|array)\b/;

function wrongType(field: string, expected: string, input: Input): SpecError {
  const { value } = input;
  const message = `must be a ${TYPE_NAMES[expected] ?? expected}, not ${typeName(value)}`;
  if (field === "here" && value === true)
    return specError(field, message, "name a directory: here: .");
  const isUnset = (value === null || value === false) && !FREE_TEXT.test(field);
  const hint = expected === "string" && isUnset && input.text !== "" ? "leave it out" : "";
  return specError(field, message, hint || suggestionFor(expected, input));
}

/** Suggests what was probably meant; empty if there is no good guess. */
function suggestionFor(expected: string, { value, text }: Input): string {
  if (expected === "string" && text === "") return 'leave it out, or write ""';
  if (expected === "string") return isPlain(value) ? `quote it: "${text ?? value}"` : "";
  const given: unknown = Array.isArray(value) ? value[0] : value;
  return typeof given === "string" ? unquotedOf(expected, given) : "";
}

const isPlain = (value: unknown): boolean =>
  value === null || typeof value === "number" || typeof value === "boolean";

function unquotedOf(expected: string, text: string): string {
  if (expected === "boolean") return BOOLEAN_HINTS.get(text.toLowerCase()) ?? "";
  if (expected === "record") {
    const [, name, value] = /^([A-Za-z_]\w*)=(\S*)/.exec(text) ?? [];
    return name === undefined ? "" : `write ${name}: "${value}"`;
  }
  return /^\d+$/.test(text) ? `without quotes: ${text}` : "";
}

/** Other tools and YAML 1.1 read these words as booleans. */
const BOOLEAN_HINTS: ReadonlyMap<string, string> = new Map([
  ...["true", "yes", "on"].map((word) => [word, "write true"] as const),
  ...["false", "no", "off"].map((word) => [word, "write false"] as const),
]);

const TYPE_NAMES: Readonly<Record<string, string>> = {
  array: "list",
  object: "mapping",
  record: "mapping",
  boolean: "true or false value",
};

function typeName(input: unknown): string {
  if (input === null || input === undefined) return "nothing";
  if (Array.isArray(input)) return "a list";
  return typeof input === "object" ? "a mapping" : `a ${typeof input}`;
}
