import { placeholderIn } from "../../model/job-fields/item-placeholders.ts";
import {
  type CodePlaceholder,
  codeError,
  codePlaceholders,
  commandLine,
  type ItemError,
  isPlainItem,
  itemCodeError,
  itemSizeError,
  SHELL_HINT,
} from "../../model/job-fields/item-rules.ts";
import { isListedAtStart } from "../../model/job-fields/items-from.ts";
import type { ArraySpec, JobSpec } from "../../model/job-spec.ts";
import { type SpecError, specError } from "./spec-error.ts";

/** GNU parallel's other placeholders, as whole words: `a{2}` is more likely a pattern. */
const UNSUPPORTED = /^\{(?:%|-?\d+(?:\.|\/|\/\/|\/\.)?|=.*=)\}$/s;

/** An item is data: it must not become part of a script, and no placeholder may be ignored. */
export function checkPlaceholders(spec: JobSpec): SpecError | null {
  const { array } = spec;
  if (!array?.placeholders) return null;
  if (array.items.length === 0 && array.itemsHash === undefined && !isListedAtStart(array)) {
    return specError("array.placeholders", "needs items", "items: [a.csv, b.csv]");
  }
  const words = commandLine(spec);
  const error = scriptError(spec, words) ?? itemsError(spec, array);
  if (error !== null) return specError("command", error.message, error.hint);
  return checkWords(words) ?? checkOtherFields(spec);
}

function scriptError(spec: JobSpec, words: readonly string[]): ItemError | null {
  const code = codePlaceholders(spec).find((one) => isAlwaysRejected(one, words));
  return code === undefined ? null : codeError(code, "an item");
}

const SCRIPT_PROGRAMS =
  /^(?:(?:r?ba|da|a|z|m?k|t?c|fi|ya)?sh|su|runuser|flock|script|(?:python|pypy)[\d.]*|perl|ruby|node|bun|Rscript)$/;

/**
 * The usual ways to pass a script are rejected whatever the items are. In other code, plain words
 * are accepted, because released versions run such commands.
 */
function isAlwaysRejected(code: CodePlaceholder, words: readonly string[]): boolean {
  const { program, reader, index } = code;
  const [before = "", word = ""] = words.slice(index - 1, index + 1);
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
    itemCodeError(spec, items.find((item) => !isPlainItem(item)) ?? "") ??
    itemSizeError(spec, longest, items.indexOf(longest))
  );
}

function checkWords(words: readonly string[]): SpecError | null {
  const [program = ""] = words;
  const isPath = /^\S*\//.test(program) && placeholderIn(program) === undefined;
  if (/\s/.test(program) && !isPath) {
    const message = "is one word with spaces, but it is not run by a shell";
    return specError("command", message, `remove the quotes, or ${SHELL_HINT}`);
  }
  const odd = words.find((word) => UNSUPPORTED.test(word));
  if (odd === undefined) return null;
  const hint = "the placeholders are {}, {.}, {/}, {//}, {/.} and {#}";
  return specError("command", `has the unsupported placeholder ${odd}`, hint);
}

function checkOtherFields({ artifacts, result, workdir, entrypoint }: JobSpec): SpecError | null {
  const fields = { artifacts, result: [result], workdir: [workdir], entrypoint };
  const [field] = Object.entries(fields).find(([, texts]) => texts.some(placeholderIn)) ?? [];
  if (field === undefined) return null;
  const hint = field === "artifacts" ? "use a pattern such as '*.gz'" : "";
  return specError(field, "has a placeholder, which only the command can have", hint);
}
