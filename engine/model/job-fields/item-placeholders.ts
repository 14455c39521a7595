import { hasLayout, type ItemLayout, splitValues } from "./item-values.ts";

/** The placeholders of `nl map`, with the meanings that they have in GNU parallel. */

export type Placeholder = {
  /** Starts at 1. 0 stands for all values of the item. */
  readonly column: number;
  /** What follows the column between the braces: `/.` in `{2/.}`. */
  readonly form: string;
};

export type Element = {
  readonly item: string;
  readonly index: number;
  readonly layout: ItemLayout;
};

/** How the words of a command are put together: as text, or only as their sizes. */
type Builder<T> = { readonly from: (text: string) => T; readonly join: (a: T, b: T) => T };

/** `${1}` belongs to the shell. */
const PLACEHOLDER = /\{(\.|\/|\/\/|\/\.|#|)\}|(?<!\$)\{([1-9]\d*)(\.|\/|\/\/|\/\.|)\}/g;

const VARIABLE = /\bNL_ITEM_(?:NUMBER|([1-9]\d*)(_[A-Z]+|))\b/g;
const VARIABLE_SUFFIXES: Readonly<Record<string, string>> = {
  "": "",
  ".": "_ROOT",
  "/": "_BASE",
  "//": "_DIR",
  "/.": "_STEM",
};

const TEXT: Builder<string> = { from: (text) => text, join: (a, b) => a + b };
const BYTES: Builder<number> = { from: (text) => Buffer.byteLength(text), join: (a, b) => a + b };

/** More than Linux accepts, even if all are empty. */
const WORDS_MAX = 250_000;

export const formatPlaceholder = ({ column, form }: Placeholder): string =>
  `{${column || ""}${form}}`;

export const placeholdersIn = (word: string, layout: ItemLayout): readonly Placeholder[] =>
  [...segments(word, layout)].filter((segment) => typeof segment !== "string");

/** The variable that holds one value, or the element's number. */
export const itemVariable = ({ column, form }: Placeholder): string =>
  form === "#" ? "NL_ITEM_NUMBER" : `NL_ITEM_${column}${VARIABLE_SUFFIXES[form]}`;

/** The variables that the command mentions. A value that a short batch lacks stays unset. */
export function itemVariables(
  command: readonly string[],
  element: Element,
): Record<string, string> {
  const variables: Record<string, string> = {};
  if (!hasLayout(element.layout)) return variables;
  const values = splitValues(element.item, element.layout);
  for (const [name, column, suffix] of command.join(" ").matchAll(VARIABLE)) {
    const value = values[Number(column) - 1];
    const form = Object.keys(VARIABLE_SUFFIXES).find((key) => VARIABLE_SUFFIXES[key] === suffix);
    if (column === undefined) variables[name] = `${element.index + 1}`;
    else if (value !== undefined && form !== undefined) variables[name] ??= valuePart(value, form);
  }
  return variables;
}

/**
 * Each value stays within one word, and is not searched for placeholders. The result can have
 * gigabytes: check `bytesWithItem` first.
 */
export const withItem = (command: readonly string[], element: Element): string[] => [
  ...filledWords(command, element, TEXT),
];

/** The size of each word of `withItem`, without building them. */
export const bytesWithItem = (command: readonly string[], element: Element): number[] =>
  filledWords(command, element, BYTES).take(WORDS_MAX).toArray();

/** The positions of the words for an item with this many values: `x{}` becomes `x{} {}` for two. */
export function withRepeatedValues(
  command: readonly string[],
  layout: ItemLayout,
  count: number,
): string[] {
  const repeated = (placeholder: Placeholder): readonly string[] => {
    const isAll = placeholder.column === 0 && placeholder.form !== "#";
    return Array.from({ length: isAll ? count : 1 }, () => formatPlaceholder(placeholder));
  };
  return command.flatMap((word) => [...fillWord(segments(word, layout), repeated, TEXT)]);
}

function* filledWords<T>(
  command: readonly string[],
  { item, index, layout }: Element,
  builder: Builder<T>,
): Generator<T> {
  const values = splitValues(item, layout);
  // Each placeholder is computed once, because that reads the whole item.
  const known = new Map<string, readonly T[]>();
  const parts = ({ column, form }: Placeholder): readonly T[] => {
    if (form === "#") return [builder.from(`${index + 1}`)];
    const chosen = column === 0 ? values : [values[column - 1] ?? ""];
    const key = `${column}${form}`;
    const found = known.get(key) ?? chosen.map((value) => builder.from(valuePart(value, form)));
    known.set(key, found);
    return found;
  };
  for (const word of command) {
    // Nearly every word is one of the first two, which need no parsing.
    if (!word.includes("{")) yield builder.from(word);
    else if (word === "{}" && values.length > 0) yield* parts({ column: 0, form: "" });
    else yield* fillWord(segments(word, layout), parts, builder);
  }
}

/** Each further value of a placeholder starts a new word, as with `"$@"` in a shell. */
function* fillWord<T>(
  word: Iterable<string | Placeholder>,
  parts: (placeholder: Placeholder) => readonly T[],
  { from, join }: Builder<T>,
): Generator<T> {
  let current = from("");
  for (const segment of word) {
    const added = typeof segment === "string" ? [from(segment)] : parts(segment);
    for (const [at, part] of added.entries()) {
      if (at > 0) yield current;
      current = at > 0 ? part : join(current, part);
    }
  }
  yield current;
}

/** Without columns, a number inside a word is more likely part of a pattern: `a{2}`. */
function* segments(word: string, layout: ItemLayout): Generator<string | Placeholder> {
  let end = 0;
  for (const { 0: text, 1: form, 2: number, 3: part = "", index } of word.matchAll(PLACEHOLDER)) {
    const column = Number(number ?? 0);
    if (column > (layout.columns ?? (text === word ? layout.batch : 0) ?? 0)) continue;
    yield word.slice(end, index);
    yield { column, form: form ?? part };
    end = index + text.length;
  }
  yield word.slice(end);
}

function valuePart(value: string, form: string): string {
  if (form === "//") return parentDirectory(value);
  const name = form.includes("/") ? value.slice(value.lastIndexOf("/") + 1) : value;
  const dot = name.lastIndexOf(".");
  return form.includes(".") && dot > name.lastIndexOf("/") ? name.slice(0, dot) : name;
}

/** As dirname(1). */
function parentDirectory(path: string): string {
  let end = path.length;
  while (end > 0 && path[end - 1] === "/") end--;
  while (end > 0 && path[end - 1] !== "/") end--;
  while (end > 0 && path[end - 1] === "/") end--;
  return path.slice(0, end) || (path.startsWith("/") ? "/" : ".");
}
