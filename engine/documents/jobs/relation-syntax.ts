import { err, mapResults, ok, type Result } from "../../lib/result.ts";
import { nearest } from "../../lib/text/nearest.ts";
import {
  type ArraySpec,
  CONDITIONS,
  type Concurrency,
  type Dependency,
  type JobSpec,
  type Notify,
  OVERLAPS,
  RESULT_FORMATS,
  STDOUT_RESULT,
  WHENS,
} from "../../model/job-spec.ts";
import { NOTIFICATION_FORMATS } from "../../model/notifications/notification-format.ts";
import type { Fields, Written } from "../document-error.ts";
import { notOneOf, type SpecError, specError } from "./spec-error.ts";

/** Parsers for the fields that relate a job to others. Each has a short and a long form. */

const EXCERPT_LINES_DEFAULT = 10;
const ARRAY_FIELDS = [
  "count",
  "items",
  "items_file",
  "items_from",
  "items_hash",
  "all_nodes",
  "max_parallel",
  "max_failures",
  "placeholders",
  "columns",
  "batch",
  "only",
];

const OPTIONAL_COUNTS: Readonly<Record<string, keyof ArraySpec>> = {
  max_failures: "maxFailures",
  columns: "columns",
  batch: "batch",
};

/** `command`, `https://hooks.example.com/x`, `[{to: …, when: "any", secret: NAME}]`. */
export function parseNotify(input: unknown): Result<readonly Notify[], SpecError> {
  return mapResults([input].flat(), (item) => parseTarget(item));
}

function parseTarget(item: unknown): Result<Notify, SpecError> {
  const given = typeof item === "string" ? { to: item } : item;
  const read = readFields("notify", given, ["to", "when", "format", "output", "stderr", "secret"]);
  if (!read.ok) return read;
  const { to, when = "failure", secret = "", format } = read.value;
  if (typeof to !== "string" || typeof secret !== "string") {
    const example = "notify: https://hooks.example.com/x, or secret:NAME without a space";
    return err(specError("notify", "needs a URL", example));
  }
  const known = WHENS.find((word) => word === when);
  if (known === undefined) return err(notOneOf("notify.when", WHENS, when));
  if (format !== undefined && typeof format !== "string") {
    return err(notOneOf("notify.format", NOTIFICATION_FORMATS, format));
  }
  const target = { to, when: known, secret, ...(format !== undefined && { format }) };
  return withExcerpt(target, read.value);
}

function withExcerpt(target: Notify, given: Fields): Result<Notify, SpecError> {
  const excerpt: { stderr?: number; output?: number } = {};
  for (const key of ["stderr", "output"] as const) {
    const { [key]: value = false } = given;
    const lines = typeof value === "boolean" ? Number(value) * EXCERPT_LINES_DEFAULT : value;
    if (!isCount(lines)) {
      return err(specError(`notify.${key}`, "must be true or a number of lines", `${key}: 20`));
    }
    if (lines > 0) excerpt[key] = lines;
  }
  return ok({ ...target, ...excerpt });
}

/** `build`, `[build, {job: test, when: "any"}]`. */
export function parseAfter(input: unknown): Result<readonly Dependency[], SpecError> {
  const items: readonly unknown[] = Array.isArray(input) ? input : [input];
  return mapResults(items, (item, i) =>
    parseDependency(items.length === 1 ? "after" : `after.${i}`, item),
  );
}

function parseDependency(field: string, item: unknown): Result<Dependency, SpecError> {
  const given = typeof item === "string" ? { job: item } : item;
  const read = readFields(field, given, ["job", "when"]);
  if (!read.ok) return read;
  const { job, when = "success" } = read.value;
  if (typeof job !== "string" || job === "") {
    return err(specError(field, "needs a job", "after: [build]"));
  }
  const known = CONDITIONS.find((word) => word === when);
  return known === undefined
    ? err(notOneOf(`${field}.when`, CONDITIONS, when))
    : ok({ job, when: known });
}

/** `summary.json`, `{from: stdout, format: lines}`. */
export function parseResult(
  input: unknown = "",
): Result<Pick<JobSpec, "result" | "resultFormat">, SpecError> {
  if (typeof input === "string") return ok({ result: input, resultFormat: "json" });
  const read = readFields("result", input, ["from", "format"]);
  if (!read.ok) return read;
  const { from, format = "json" } = read.value;
  if (from !== "stdout") {
    return err(specError("result.from", "must be stdout", "for a JSON file, write result: FILE"));
  }
  const resultFormat = RESULT_FORMATS.find((word) => word === format);
  return resultFormat === undefined
    ? err(notOneOf("result.format", RESULT_FORMATS, format))
    : ok({ result: STDOUT_RESULT, resultFormat });
}

/** `200`, `{count: 200, max_parallel: 20}`, `{items: [a, b]}`, `{items_from: list}`. */
export function parseArray(input: unknown, written: Written): Result<ArraySpec | null, SpecError> {
  if (input === undefined) return ok(null);
  const given = typeof input === "number" ? { count: input } : input;
  const read = readFields("array", given, ARRAY_FIELDS);
  if (!read.ok) return read;
  const { count, items = [], max_parallel: maxParallel = 0, only = [] } = read.value;
  const texts = parseItems(items, written);
  if (!texts.ok) return texts;
  if (!isListOf(only, isCount)) {
    return err(specError("array.only", "must be a list of indexes", "only: [3, 7]"));
  }
  const size = count ?? texts.value.length;
  if (!isCount(size) || !isCount(maxParallel)) {
    const field = isCount(size) ? "array.max_parallel" : "array.count";
    return err(specError(field, "must be a whole number", "array: 200"));
  }
  const array = withOptions({ count: size, maxParallel, items: texts.value, only }, read.value);
  return array.ok ? withItemsSource(array.value, read.value) : array;
}

/** An option at its default is left out, so that equal specs have equal bytes. */
function withOptions(array: ArraySpec, given: Fields): Result<ArraySpec, SpecError> {
  const { items_hash: itemsHash, placeholders, all_nodes } = given;
  if (given["items_file"] !== undefined) {
    const hint = "upload the list, and name it with items_hash: nl help arrays";
    return err(specError("array.items_file", "can be read only by the nl command", hint));
  }
  const counts: Record<string, number> = {};
  for (const [name, key] of Object.entries(OPTIONAL_COUNTS)) {
    const { [name]: value = 0 } = given;
    if (!isCount(value))
      return err(specError(`array.${name}`, "must be a whole number", `${name}: 10`));
    if (value > 0) counts[key] = value;
  }
  if (itemsHash !== undefined && typeof itemsHash !== "string") {
    return err(specError("array.items_hash", "must be a string", "quote it"));
  }
  const odd = ["placeholders", "all_nodes"].find(
    (key) => typeof (given[key] ?? true) !== "boolean",
  );
  if (odd !== undefined) return err(specError(`array.${odd}`, "must be true or false"));
  return ok({
    ...array,
    ...counts,
    ...(itemsHash !== undefined && { itemsHash }),
    ...(placeholders === true && { placeholders }),
    ...(all_nodes === true && { allNodes: true }),
  });
}

function withItemsSource(array: ArraySpec, given: Fields): Result<ArraySpec, SpecError> {
  const itemsFrom = given["items_from"];
  if (itemsFrom === undefined && !array.allNodes) return ok(array);
  if (itemsFrom !== undefined && (typeof itemsFrom !== "string" || itemsFrom === "")) {
    return err(specError("array.items_from", "must name a job", "items_from: list"));
  }
  const other = ["count", "items", "only"].find((key) => given[key] !== undefined);
  if (other === undefined) return ok(itemsFrom === undefined ? array : { ...array, itemsFrom });
  const source = itemsFrom === undefined ? "all_nodes" : "items_from";
  return err(specError(`array.${other}`, `cannot be used with ${source}`, "remove one of them"));
}

/** A number keeps its spelling: 3.10 and 3.1 are different versions. */
function parseItems(items: unknown, written: Written): Result<readonly string[], SpecError> {
  if (!isListOf(items, isText)) {
    return err(specError("array.items", "must be a list of strings", "items: [a.csv, b.csv]"));
  }
  const texts = items.map((item, i) =>
    typeof item === "string" ? item : (written(["array", "items", `${i}`]) ?? `${item}`),
  );
  return ok(texts);
}

/** `deploy`, `{key: deploy, overlap: replace}`. */
export function parseConcurrency(input: unknown): Result<Concurrency | null, SpecError> {
  if (input === undefined) return ok(null);
  const given = typeof input === "string" ? { key: input } : input;
  const read = readFields("concurrency", given, ["key", "overlap"]);
  if (!read.ok) return read;
  const { key, overlap = "queue" } = read.value;
  if (typeof key !== "string") {
    return err(specError("concurrency.key", "must be a string", "concurrency: deploy"));
  }
  const known = OVERLAPS.find((word) => word === overlap);
  return known === undefined
    ? err(notOneOf("concurrency.overlap", OVERLAPS, overlap))
    : ok({ key, overlap: known });
}

function readFields(
  field: string,
  input: unknown,
  known: readonly string[],
): Result<Fields, SpecError> {
  if (typeof input !== "object" || input === null || Array.isArray(input)) {
    return err(specError(field, "has the wrong type", `fields: ${known.join(", ")}`));
  }
  for (const key of Object.keys(input)) {
    if (known.includes(key)) continue;
    const close = nearest(key, known);
    const hint = close === null ? `fields: ${known.join(", ")}` : `did you mean ${close}?`;
    return err(specError(`${field}.${key}`, "is not a field", hint));
  }
  return ok({ ...input });
}

const isListOf = <T>(input: unknown, is: (value: unknown) => value is T): input is readonly T[] =>
  Array.isArray(input) && input.every(is);

const isText = (value: unknown): value is string | number =>
  typeof value === "string" || (typeof value === "number" && Number.isFinite(value));

const isCount = (value: unknown): value is number =>
  typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
