import { clip } from "../../lib/text/clean-text.ts";
import type { ArraySpec, JobSpec } from "../job-spec.ts";
import { type CodeArgument, codeArguments, programOf } from "./code-readers.ts";
import {
  bytesWithItem,
  formatPlaceholder,
  itemVariables,
  placeholdersIn,
  withRepeatedValues,
} from "./item-placeholders.ts";
import { itemWidth, splitValues } from "./item-values.ts";
import { programSizeError, stringSizes } from "./program-size.ts";

/**
 * Whether an item may fill the placeholders of a command. Items in the spec are checked when it is
 * submitted. Every item is checked before its element starts, because some are not known earlier.
 */

/** The message continues a sentence about the command. */
export type ItemError = { readonly message: string; readonly hint: string };

/** A placeholder in an argument that a program evaluates. */
export type CodePlaceholder = CodeArgument & {
  readonly placeholder: string;
  readonly program: string;
  /** The word before the argument, and the argument. */
  readonly context: readonly string[];
  /** The columns whose values are in the argument; 0 stands for all. */
  readonly columns: readonly number[];
};

type Analysis = {
  readonly all: readonly CodePlaceholder[];
  /** The first of them for each column. */
  readonly byColumn: ReadonlyMap<number, CodePlaceholder>;
};

export const SHELL_HINT = `use nl map --shell -- 'wc -l <{}', or "$NL_ARRAY_ITEM" in the script`;
const SSH_HINT = `quote it for the remote shell: bash -c 'ssh HOST gzip "$(printf %q "$NL_ARRAY_ITEM")"'`;
const OTHER_HINT = "pass the item as an argument after the script, or read NL_ARRAY_ITEM";
const QUOTED_LENGTH_MAX = 60;
/** No known program's option takes so many arguments, so further values move nothing into code. */
export const VALUES_ANALYSED_MAX = 4;

/** A plain word has no character that ends a word or a string in the code around it. */
const isPlainValue = (value: string): boolean => !/[^\p{L}\p{M}\p{N}_.,:/@+=-]/u.test(value);

/** An empty entrypoint only removes that of the image. */
export const commandLine = ({ entrypoint, command }: JobSpec): readonly string[] => [
  ...(entrypoint[0] === "" ? entrypoint.slice(1) : entrypoint),
  ...command,
];

/** The elements of an array share one spec, whose command is analysed once. */
const analysed = new WeakMap<JobSpec, Analysis>();

/** None if the job allows them. */
export const codePlaceholders = (spec: JobSpec): readonly CodePlaceholder[] => analysis(spec).all;

function analysis(spec: JobSpec): Analysis {
  const known = analysed.get(spec);
  if (known !== undefined) return known;
  const { array, unsafePlaceholders } = spec;
  const all =
    array?.placeholders && !unsafePlaceholders ? findInCode(commandLine(spec), array) : [];
  const pairs = all.flatMap((code) => code.columns.map((column) => [column, code] as const));
  const found = { all, byColumn: new Map(pairs.toReversed()) };
  analysed.set(spec, found);
  return found;
}

/**
 * `{}` becomes one word for each value, which moves later arguments: `ssh {} uptime` has a remote
 * command with the second value in it. The last batch can have any number of values.
 */
function findInCode(words: readonly string[], array: ArraySpec): readonly CodePlaceholder[] {
  const width = itemWidth(array);
  if (width === 1) return findInWords(words, array);
  const most = Math.min(width, VALUES_ANALYSED_MAX);
  const counts = array.batch === undefined ? [most] : Array.from({ length: most }, (_, i) => i + 1);
  return counts.flatMap((count) => findInWords(withRepeatedValues(words, array, count), array));
}

function findInWords(words: readonly string[], array: ArraySpec): readonly CodePlaceholder[] {
  return codeArguments(words).flatMap((code) => {
    const found = placeholdersIn(words[code.index] ?? "", array);
    // `{#}` is only a number.
    const texts = found.filter(({ form }) => form !== "#");
    if (texts[0] === undefined) return [];
    return {
      ...code,
      placeholder: formatPlaceholder(texts[0]),
      program: programOf(words[code.reader] ?? ""),
      context: words.slice(code.index - 1, code.index + 1),
      columns: [...new Set(texts.map(({ column }) => column))],
    };
  });
}

/** Null if the item has a value for each column, and its values stay data in the command. */
export function itemValuesError(spec: JobSpec, item: string, index: number): ItemError | null {
  const layout = spec.array ?? {};
  const values = splitValues(item, layout);
  const width = itemWidth(layout);
  if (values.length > width || values.length < (spec.array?.columns ?? 1)) {
    return {
      message: `takes ${width} values, but the item at index ${index} has ${values.length}`,
      hint: "separate the values with spaces, and quote them as in a shell: 0.1 'run 2'",
    };
  }
  for (const [at, value] of values.entries()) {
    const code = isPlainValue(value) ? undefined : codeByColumn(spec, at + 1);
    if (code === undefined) continue;
    return codeError(code, `the item ${JSON.stringify(clip(value, QUOTED_LENGTH_MAX))}`);
  }
  return null;
}

function codeByColumn(spec: JobSpec, column: number): CodePlaceholder | undefined {
  const { byColumn } = analysis(spec);
  return byColumn.get(column) ?? byColumn.get(0);
}

export const codeError = (code: CodePlaceholder, subject: string): ItemError => ({
  message: `has ${code.placeholder} in the script of ${code.program}, where ${subject} would run as code`,
  hint: `${codeHint(code.program)}; for trusted items: --unsafe-placeholders`,
});

/** Null if the command can be started with the item in it. Does not build that command. */
export function itemSizeError(spec: JobSpec, item: string, index: number): ItemError | null {
  const { entrypoint, command, env, array } = spec;
  const element = { item, index, layout: array ?? {} };
  const variables = { ...env, ...itemVariables(command, element) };
  const cause = programSizeError([
    ...stringSizes({ entrypoint, command: array?.placeholders ? [] : command, env: variables }),
    ...(array?.placeholders ? bytesWithItem(command, element) : []),
  ]);
  if (cause === null) return null;
  return {
    message: `is too long with the item at index ${index}: ${cause}`,
    hint: "use fewer placeholders, or read NL_ARRAY_ITEM",
  };
}

function codeHint(program: string): string {
  if (/^(?:ssh|autossh|rsh)$/.test(program)) return SSH_HINT;
  if (program.endsWith("awk")) return "use awk -v item={} 'SCRIPT'";
  return /sh$|^(?:su|runuser|flock|script|sg|watch)$/.test(program) ? SHELL_HINT : OTHER_HINT;
}
