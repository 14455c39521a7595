import { parseExactJson } from "../../lib/text/exact-json.ts";
import { nearest } from "../../lib/text/nearest.ts";
import { codeArguments } from "../../model/job-fields/code-readers.ts";
import { formatPlaceholder, placeholdersIn } from "../../model/job-fields/item-placeholders.ts";
import { COLUMNS_MAX } from "../../model/job-fields/item-values.ts";
import { SPEC_BYTES_MAX } from "../../model/job-spec.ts";
import { readInterpreter } from "../../model/jobs/script-file.ts";
import { mapping } from "../flows/each-job.ts";
import { type SpecError, specError } from "../jobs/spec-error.ts";
import type { Values } from "./parameter-values.ts";
import { PLACEHOLDER } from "./placeholder.ts";
import { evaluatedBy, wayOut, withVariables } from "./script-placeholders.ts";
import { jobVariables, modifiedParameters, parameterScope } from "./script-variables.ts";
import type { Hazard } from "./shell-scanner.ts";

export type Filling = {
  readonly values: Values;
  /** The fields in which a numeric or boolean value keeps its type. */
  readonly numbers: ReadonlySet<string>;
  /** Parameters whose type allows arbitrary text. */
  readonly freeTexts: ReadonlySet<string>;
  /** The scripts that were rewritten for these parameters, by modified names and original text. */
  readonly scripts: Map<string, string>;
  /** The whole job, if the fields to fill are only a part of it. */
  readonly whole?: Readonly<Record<string, unknown>>;
};

/** An exception, because placeholders are deeply nested. It never leaves this directory. */
export class BadPlaceholder extends Error {
  readonly specError: SpecError;

  constructor(error: SpecError) {
    super(error.message);
    this.specError = error;
  }
}

/**
 * Replaces the placeholders in a job's fields with parameter values. A value cannot inject
 * structure: it fills a string or part of one, and how that string is interpreted (as code, or as
 * a short-form list) is decided before substitution. Throws `BadPlaceholder`.
 */
export function fillPlaceholders(
  job: Readonly<Record<string, unknown>>,
  filling: Filling,
): Readonly<Record<string, unknown>> {
  const code = codeAt(filling.whole ?? job);
  const variables = jobVariables(filling.whole ?? job);
  const inserted = { length: 0 };
  const fill = (value: unknown, path: readonly string[]): unknown => {
    if (typeof value === "string" && value.includes("${")) {
      return fillText(value, { path, code, variables, inserted, ...filling });
    }
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map((one, at) => fill(one, [...path, `${at}`]));
    return Object.fromEntries(
      Object.entries(value).map(([key, inner]) => {
        rejectPlaceholder(key, path, filling.values);
        return [key, fill(inner, [...path, key])];
      }),
    );
  };
  return fill(job, []) as Readonly<Record<string, unknown>>;
}

type Here = Filling & {
  readonly path: readonly string[];
  readonly code: Code;
  readonly variables: ReadonlySet<string>;
  /** The total length of the values that have been inserted into this job. */
  readonly inserted: { length: number };
};

/** No valid job is this large. It stops a repeated placeholder from exhausting a server's memory. */
const INSERTED_MAX = 2 * SPEC_BYTES_MAX;

function counted(value: string, { path, inserted }: Here): string {
  inserted.length += value.length;
  if (inserted.length <= INSERTED_MAX) return value;
  const message = "is too large with these parameter values";
  throw new BadPlaceholder(specError(path.join("."), message, "read them from the environment"));
}

const WHOLE = /^\$\{([A-Za-z][A-Za-z0-9_]*)\}$/;

function fillText(text: string, here: Here): unknown {
  const { path, values, freeTexts } = here;
  const field = path.join(".");
  const code = here.code.get(field);
  if (field === "run" || code?.isScript === true) return fillScript(text, field, here);
  if (code !== undefined) {
    const parameter = namesIn(text).find((name) => freeTexts.has(name));
    if (parameter !== undefined)
      throw rejected(field, { parameter, where: evaluatedBy(code.program) });
    return text.replace(PLACEHOLDER, (placeholder, name: string) =>
      counted(values.get(name) ?? placeholder, here),
    );
  }
  const only = WHOLE.exec(text)?.[1];
  if (hasOwnPlaceholders(path) && only === undefined) {
    rejectInside(text, field, here);
    return text;
  }
  const value = only === undefined ? undefined : values.get(only);
  if (value !== undefined && field === "array.items") return itemList(counted(value, here));
  if (value !== undefined && takesNumber(here)) return plainValue(value);
  return text.replace(PLACEHOLDER, (placeholder, name: string) =>
    counted(valueAt(placeholder, name, here), here),
  );
}

/** Numbers and booleans in fields with several forms, for which the schema reports no type. */
const IN_UNION =
  /^(?:array(?:\.(?:count|max_\w+|all_nodes|placeholders|only\.\d+))?|notify(?:\.\d+)?\.(?:stderr|output))$/;

function takesNumber({ path, numbers }: Here): boolean {
  const field = path.join(".");
  if (path[0] === "files") return path[2] === "executable";
  return numbers.has(field) || IN_UNION.test(field);
}

/** The members of a JSON list, as `items_from` reads them. The parser rejects any other value. */
function itemList(value: string): unknown {
  try {
    const list = parseExactJson(Buffer.from(value));
    if (!Array.isArray(list)) return value;
    return list.map((item) => (typeof item === "string" ? item : JSON.stringify(item)));
  } catch {
    return value;
  }
}

function fillScript(text: string, field: string, here: Here): string {
  const { values, freeTexts, scripts, variables } = here;
  // A quoted variable is shell syntax. Any other interpreter reads the environment.
  if (readInterpreter(text)?.shellIndex === null) {
    rejectInside(text, field, here);
    return text;
  }
  const names = modifiedParameters(text, values).filter((name) => !variables.has(name));
  const key = `${names.join()} ${text}`;
  const known = scripts.get(key);
  if (known !== undefined) return known;
  const script = withVariables(text, {
    isParameter: (name) => values.has(name),
    isFreeText: (name) => freeTexts.has(name),
    isModified: parameterScope(text, names),
  });
  if (!script.ok) throw rejected(field, script.error);
  scripts.set(key, script.value);
  return script.value;
}

const namesIn = (text: string): readonly string[] =>
  [...text.matchAll(PLACEHOLDER)].map(([, name = ""]) => name);

const rejected = (field: string, { parameter, where }: Hazard): BadPlaceholder =>
  new BadPlaceholder(specError(field, `has \${${parameter}} ${where}`, wayOut(parameter)));

const hasOwnPlaceholders = ([first]: readonly string[]): boolean =>
  first === "files" || first === "stdin" || first === "payload";

function valueAt(placeholder: string, name: string, { path, values, whole }: Here): string {
  const field = path.join(".");
  const value = values.get(name);
  if (value === undefined) {
    if (hasOwnPlaceholders(path)) return placeholder;
    throw new BadPlaceholder(unknownPlaceholder(field, name, values));
  }
  if (SHORT_FORMS.has(path[0] ?? "") && value.includes(":")) {
    throw new BadPlaceholder(
      specError(name, `must not contain ":", because it is used in ${field}`),
    );
  }
  const forItem = path[0] === "command" ? itemPlaceholderIn(value, whole?.["array"]) : undefined;
  if (forItem !== undefined) {
    const message = `must not contain ${forItem}, which the item would replace in ${field}`;
    throw new BadPlaceholder(specError(name, message, `read it from NL_PARAM_${name}`));
  }
  return value;
}

/** The number of columns may itself be a parameter, so every column counts. */
function itemPlaceholderIn(value: string, array: unknown): string | undefined {
  const { placeholders, columns, batch } = mapping(array);
  const layout = columns || batch ? { columns: COLUMNS_MAX } : {};
  return placeholders ? placeholdersIn(value, layout).map(formatPlaceholder)[0] : undefined;
}

/** `SOURCE:TARGET:ro`, `NAME:VARIABLE`: a colon in a value would begin another part. */
const SHORT_FORMS: ReadonlySet<string> = new Set(["volumes", "secrets"]);

/** Files and programs may use `${…}` themselves; those are left unchanged. */
function rejectInside(text: string, field: string, { values }: Here): void {
  const found = text.matchAll(PLACEHOLDER).find(([, name = ""]) => values.has(name));
  if (found === undefined) return;
  const [placeholder, name] = found;
  const message = `has ${placeholder} inside a string that a program interprets`;
  throw new BadPlaceholder(
    specError(field, message, `read it from the environment variable NL_PARAM_${name}`),
  );
}

function rejectPlaceholder(key: string, path: readonly string[], values: Values): void {
  const found = key.matchAll(PLACEHOLDER).find(([, name = ""]) => values.has(name));
  if (found === undefined) return;
  const field = [...path, key].join(".");
  const message = `has ${found[0]} in a key, but parameters can be used only in values`;
  throw new BadPlaceholder(specError(field, message));
}

function unknownPlaceholder(field: string, name: string, values: Values): SpecError {
  const close = nearest(name, [...values.keys()]);
  const suggestion = close === null ? `parameters: [{name: ${name}}]` : `did you mean ${close}?`;
  return specError(field, `uses the undefined parameter \${${name}}`, suggestion);
}

/** As the schema would have read it in the document. */
const plainValue = (text: string): unknown => {
  if (text === "true" || text === "false") return text === "true";
  return text.trim() !== "" && Number.isFinite(Number(text)) ? Number(text) : text;
};

/** The fields of `entrypoint` and `command` that a program evaluates. */
type Code = ReadonlyMap<string, { readonly program: string; readonly isScript: boolean }>;

export function codeAt({ entrypoint, command }: Readonly<Record<string, unknown>>): Code {
  const listed = (name: string, words: unknown) =>
    Array.isArray(words) ? words.map((word, at) => ({ field: `${name}.${at}`, word })) : [];
  const all = [...listed("entrypoint", entrypoint), ...listed("command", command)];
  // An empty entrypoint only removes that of the image.
  const fields = all[0]?.word === "" ? all.slice(1) : all;
  const words = fields.map(({ word }) => String(word));
  return new Map(
    codeArguments(words).map(({ index, reader, isScript }) => [
      fields[index]?.field ?? "",
      { program: words[reader] ?? "", isScript },
    ]),
  );
}
