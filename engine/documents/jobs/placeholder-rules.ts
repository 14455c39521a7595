import { codeArguments } from "../../model/job-fields/code-readers.ts";
import { placeholdersIn } from "../../model/job-fields/item-placeholders.ts";
import {
  type CodePlaceholder,
  codeError,
  codePlaceholders,
  commandLine,
  type ItemError,
  itemSizeError,
  itemValuesError,
  SHELL_HINT,
} from "../../model/job-fields/item-rules.ts";
import { COLUMNS_MAX, hasLayout, itemWidth } from "../../model/job-fields/item-values.ts";
import { isListedAtStart } from "../../model/job-fields/items-from.ts";
import { ARRAY_COUNT_MAX, type ArraySpec, type JobSpec } from "../../model/job-spec.ts";
import { isWithin } from "./field-rules.ts";
import { type SpecError, specError } from "./spec-error.ts";

/** GNU parallel's other placeholders, as whole words: `a{2}` is more likely a pattern. */
const UNSUPPORTED = /^\{(?:%|-?\d+(?:\.|\/|\/\/|\/\.)?|=.*=)\}$/s;

/** The shell's count of arguments, in which `{#}` would be replaced. */
const COUNT = /(?<![\\$])\$\{#\}/;

/** An item is data: it must not become part of a script, and no placeholder may be ignored. */
export function checkPlaceholders(spec: JobSpec): SpecError | null {
  const { array } = spec;
  if (array === null || !(array.placeholders || hasLayout(array))) return null;
  if (array.items.length === 0 && array.itemsHash === undefined && !isListedAtStart(array)) {
    const field = array.placeholders ? "placeholders" : array.columns ? "columns" : "batch";
    return specError(`array.${field}`, "needs items", "items: [a.csv, b.csv]");
  }
  return checkLayout(array) ?? checkCommand(spec, array) ?? checkOtherFields(spec, array);
}

function checkLayout({ columns, batch }: ArraySpec): SpecError | null {
  if (columns !== undefined && batch !== undefined) {
    return specError("array.batch", "cannot be used with columns", "remove one of them");
  }
  if (!isWithin(columns ?? 1, 1, COLUMNS_MAX)) {
    return specError("array.columns", `must be from 1 to ${COLUMNS_MAX}`, "columns: 2");
  }
  return isWithin(batch ?? 2, 2, ARRAY_COUNT_MAX)
    ? null
    : specError("array.batch", `must be from 2 to ${ARRAY_COUNT_MAX}`, "batch: 10");
}

function checkCommand(spec: JobSpec, array: ArraySpec): SpecError | null {
  const code = codePlaceholders(spec).find(isAlwaysRejected);
  const error = code === undefined ? itemsError(spec, array) : codeError(code, "an item");
  if (error !== null) return specError("command", error.message, error.hint);
  return array.placeholders ? checkWords(spec, array) : null;
}

const SCRIPT_PROGRAMS =
  /^(?:(?:r?ba|da|a|z|m?k|t?c|fi|ya)?sh|su|runuser|flock|script|(?:python|pypy)[\d.]*|perl|ruby|node|bun|Rscript)$/;

/**
 * The usual ways to pass a script are rejected whatever the items are. In other code, plain words
 * are accepted, because released versions run such commands.
 */
function isAlwaysRejected({ program, reader, context }: CodePlaceholder): boolean {
  const [before = "", word = ""] = context;
  if (word.startsWith("-"))
    return SCRIPT_PROGRAMS.test(program) && /^--(?:command|eval)=/.test(word);
  if (/^(?:ssh|[gmn]?awk)$/.test(program)) return reader === 0 && before !== "-o";
  return SCRIPT_PROGRAMS.test(program) && /^-(?:[A-Za-z]*[ceE]|-|-command|-eval)$/.test(before);
}

/** A partial rerun is not rejected as a whole for one item: only that element fails again. */
function itemsError(spec: JobSpec, { items, only }: ArraySpec): ItemError | null {
  if (only.length > 0 || items.length === 0) return null;
  const longest = items.reduce((most, item) => (item.length > most.length ? item : most));
  return (
    items
      .values()
      .map((item, index) => itemValuesError(spec, item, index))
      .find((error) => error !== null) ?? itemSizeError(spec, longest, items.indexOf(longest))
  );
}

function checkWords(spec: JobSpec, array: ArraySpec): SpecError | null {
  const words = commandLine(spec);
  const [program = ""] = words;
  const isPath = /^\S*\//.test(program) && !hasPlaceholder(program, array);
  if (/\s/.test(program) && !isPath) {
    const message = "is one word with spaces, but it is not run by a shell";
    return specError("command", message, `remove the quotes, or ${SHELL_HINT}`);
  }
  const scripts = spec.unsafePlaceholders
    ? []
    : codeArguments(words).filter((code) => code.isScript);
  if (scripts.some(({ index }) => COUNT.test(words[index] ?? ""))) {
    const message = "has {#} after $ in a script, where the item's number would select an argument";
    return specError("command", message, "write $# for the shell's count of arguments");
  }
  const odd = words.find((word) => UNSUPPORTED.test(word) && !hasPlaceholder(word, array));
  if (odd === undefined) return null;
  const hint = /^\{-?\d/.test(odd)
    ? `the number of values in an item is ${itemWidth(array)}; for more, use --colsep or another ::: list`
    : "the placeholders are {}, {.}, {/}, {//}, {/.} and {#}";
  return specError("command", `has the unsupported placeholder ${odd}`, hint);
}

const hasPlaceholder = (text: string, array: ArraySpec): boolean =>
  placeholdersIn(text, array).length > 0;

function checkOtherFields(spec: JobSpec, array: ArraySpec): SpecError | null {
  const { artifacts, result, workdir, entrypoint } = spec;
  const fields = { artifacts, result: [result], workdir: [workdir], entrypoint };
  const [field] =
    Object.entries(fields).find(([, texts]) => texts.some((text) => hasPlaceholder(text, array))) ??
    [];
  if (field === undefined) return null;
  const hint = field === "artifacts" ? "use a pattern such as '*.gz'" : "";
  return specError(field, "has a placeholder, which only the command can have", hint);
}
