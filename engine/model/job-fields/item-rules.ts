import { clip } from "../../lib/clean-text.ts";
import type { JobSpec } from "../job-spec.ts";
import { type CodeArgument, codeArguments, programOf } from "./code-readers.ts";
import { bytesWithItem, itemPlaceholderIn } from "./item-placeholders.ts";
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
};

export const SHELL_HINT = `use "$NL_ARRAY_ITEM" in the script: sh -c 'wc -l <"$NL_ARRAY_ITEM"'`;
const SSH_HINT = `quote it for the remote shell: bash -c 'ssh HOST gzip "$(printf %q "$NL_ARRAY_ITEM")"'`;
const OTHER_HINT = "pass the item as an argument after the script, or read NL_ARRAY_ITEM";
const QUOTED_LENGTH_MAX = 60;

/** A plain word has no character that ends a word or a string in the code around it. */
export const isPlainItem = (item: string): boolean => !/[^\p{L}\p{M}\p{N}_.,:/@+=-]/u.test(item);

/** An empty entrypoint only removes that of the image. */
export const commandLine = ({ entrypoint, command }: JobSpec): readonly string[] => [
  ...(entrypoint[0] === "" ? entrypoint.slice(1) : entrypoint),
  ...command,
];

/** The elements of an array share one spec, whose command is analysed once. */
const analysed = new WeakMap<JobSpec, readonly CodePlaceholder[]>();

/** None if the job allows them. */
export function codePlaceholders(spec: JobSpec): readonly CodePlaceholder[] {
  if (spec.unsafePlaceholders) return [];
  const known = analysed.get(spec);
  if (known !== undefined) return known;
  const words = commandLine(spec);
  const found = codeArguments(words).flatMap((code) => {
    const placeholder = itemPlaceholderIn(words[code.index] ?? "");
    if (placeholder === undefined) return [];
    return { ...code, placeholder, program: programOf(words[code.reader] ?? "") };
  });
  analysed.set(spec, found);
  return found;
}

/** Null if the item stays data in the command. */
export function itemCodeError(spec: JobSpec, item: string): ItemError | null {
  const [code] = isPlainItem(item) ? [] : codePlaceholders(spec);
  if (code === undefined) return null;
  return codeError(code, `the item ${JSON.stringify(clip(item, QUOTED_LENGTH_MAX))}`);
}

export const codeError = (code: CodePlaceholder, subject: string): ItemError => ({
  message: `has ${code.placeholder} in the script of ${code.program}, where ${subject} would run as code`,
  hint: `${codeHint(code.program)}; for trusted items: --unsafe-placeholders`,
});

/** Null if the command can be started with the item in it. Does not build that command. */
export function itemSizeError(spec: JobSpec, item: string, index: number): ItemError | null {
  const others = stringSizes({ ...spec, command: [] });
  const cause = programSizeError([...others, ...bytesWithItem(spec.command, item, index)]);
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
