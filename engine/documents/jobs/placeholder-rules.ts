import { placeholderIn } from "../../model/job-fields/item-placeholders.ts";
import { isListedAtStart } from "../../model/job-fields/items-from.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { type SpecError, specError } from "./spec-error.ts";

const SHELL = /^(?:r?ba|da|a|z|m?k|t?c|fi|ya)?sh$/;
const SHELL_HINT = `use "$NL_ARRAY_ITEM" in the script: sh -c 'wc -l <"$NL_ARRAY_ITEM"'`;
const SSH_HINT = `quote it for the remote shell: bash -c 'ssh HOST gzip "$(printf %q "$NL_ARRAY_ITEM")"'`;
const OTHER_HINT = "pass the item as an argument after the script, or read NL_ARRAY_ITEM";

/** Programs other than shells that run the value of an option as code, and those options. */
const INTERPRETERS: readonly (readonly [program: RegExp, option: RegExp, hint: string])[] = [
  [/^(?:su|runuser|flock|script|sg)$/, /^(?:-[a-z]*c|--command)$/, SHELL_HINT],
  [/^env$/, /^(?:-[a-z]*S|--split-string)$/, OTHER_HINT],
  [/^(?:python|pypy)[\d.]*$/, /^-[A-Za-z]*c$/, OTHER_HINT],
  [/^(?:perl|ruby|node|bun|Rscript)$/, /^(?:-[A-Za-z0-9]*[eE]|--eval)$/, OTHER_HINT],
];

/** GNU parallel's other placeholders, as whole words: `a{2}` is more likely a pattern. */
const UNSUPPORTED = /^\{(?:%|-?\d+(?:\.|\/|\/\/|\/\.)?|=.*=)\}$/s;

/** An item is data: it must not become part of a script, and no placeholder may be ignored. */
export function checkPlaceholders(spec: JobSpec): SpecError | null {
  const { array, entrypoint, command } = spec;
  if (!array?.placeholders) return null;
  if (array.items.length === 0 && array.itemsHash === undefined && !isListedAtStart(array)) {
    return specError("array.placeholders", "needs items", "items: [a.csv, b.csv]");
  }
  const words = [...entrypoint, ...command];
  return checkScripts(words) ?? checkWords(words) ?? checkOtherFields(spec);
}

function checkScripts(words: readonly string[]): SpecError | null {
  for (const [at, word] of words.entries()) {
    const program = word.slice(word.lastIndexOf("/") + 1);
    const script = scriptOf(program, words, at + 1);
    const found = placeholderIn(script?.text ?? "");
    if (script === null || found === undefined) continue;
    const message = `has ${found} in the script of ${program}, where an item would run as code`;
    return specError("command", message, script.hint);
  }
  return null;
}

type Script = { readonly text: string; readonly hint: string };

/** The script among the words from `first` on, if the program takes one. */
function scriptOf(program: string, words: readonly string[], first: number): Script | null {
  // Elsewhere in a command, these names are more likely data, as in `grep ssh {}`.
  const ofOperands = first === 1 ? operandScript(program, words.slice(1)) : null;
  if (ofOperands !== null) return ofOperands;
  if (SHELL.test(program)) return { text: shellScript(words.slice(first)), hint: SHELL_HINT };
  const [, option, hint] = INTERPRETERS.find(([name]) => name.test(program)) ?? [];
  if (option === undefined || hint === undefined) return null;
  const rest = words.slice(first);
  // Only the programs that run a shell take a file or a user before their options.
  const end = hint === SHELL_HINT ? -1 : rest.findIndex((word, i) => isOperand(word, rest[i - 1]));
  const own = end < 0 ? rest : rest.slice(0, end);
  const scripts = own.filter(
    (word, i) => option.test(own[i - 1] ?? "") || option.test(word.split("=", 1)[0] ?? ""),
  );
  return { text: scripts.join(" "), hint };
}

/** Programs whose operands are code without any option. */
function operandScript(program: string, words: readonly string[]): Script | null {
  if (program === "ssh") {
    const [, ...remote] = operandsOf(
      words,
      /^-[46AaCfGgKkMNnqsTtVvXxYy]*[BbcDEeFIiJLlmOoPpQRSWw]$/,
    );
    return { text: remote.join(" "), hint: SSH_HINT };
  }
  if (!/^[gmn]?awk$/.test(program) || words.some((word) => /^(?:-f|--file)/.test(word)))
    return null;
  return { text: operandsOf(words, /^-[Fv]$/)[0] ?? "", hint: "use awk -v item={} 'SCRIPT'" };
}

/** The words after the options. */
function operandsOf(words: readonly string[], takesValue: RegExp): readonly string[] {
  let at = 0;
  while (words[at]?.startsWith("-")) at += takesValue.test(words[at] ?? "") ? 2 : 1;
  return words.slice(at);
}

const isOperand = (word: string, before = ""): boolean =>
  !word.startsWith("-") && !before.startsWith("-");

/** With `-c` among its options, a shell runs its first operand. */
function shellScript(words: readonly string[]): string {
  let runsOperand = false;
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? "";
    if (word.startsWith("--command=")) return word;
    if (!/^[-+]\S*$/.test(word) || placeholderIn(word)) return runsOperand ? word : "";
    runsOperand ||= /^(?:-[A-Za-z]*c[A-Za-z]*|--command)$/.test(word);
    if (/^(?:[-+][A-Za-z]*[oO]|--rcfile|--init-file)$/.test(word)) at++;
  }
  return "";
}

function checkWords(words: readonly string[]): SpecError | null {
  const [program = ""] = words;
  if (/\s/.test(program)) {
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
