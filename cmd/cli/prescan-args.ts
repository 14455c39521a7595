import { GLOBAL_ARGS } from "./command.ts";

/** How to report an error, read without parsing so that it also works for an invalid command line. */
export type PrescannedArgs = {
  /** The first word that is not a flag, or empty. */
  readonly name: string;
  /** The command exits with the job's code, so nl's own errors use 125. */
  readonly exitsAsJob: boolean;
  /** The value of `-o`, or null. */
  readonly format: string | null;
};

export function prescanArgs(words: readonly string[]): PrescannedArgs {
  const end = words.indexOf("--");
  const own = end < 0 ? words : words.slice(0, end);
  const name = commandName(own);
  const isWaiting = name === "submit" && own.includes("--wait");
  const exitsAsJob = name === "run" || name === "wait" || isWaiting;
  return { name, exitsAsJob, format: formatIn(own) };
}

function commandName(words: readonly string[]): string {
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? "";
    if (!word.startsWith("-")) return word;
    if (takesValue(word)) at += 1;
  }
  return "";
}

function formatIn(words: readonly string[]): string | null {
  const at = words.findLastIndex((word) => /^(-o|--output)(=|$)/.test(word));
  const [, inline] = (words[at] ?? "").split("=");
  return at < 0 ? null : (inline ?? words[at + 1] ?? null);
}

const takesValue = (word: string): boolean => VALUED.has(word);

const VALUED: ReadonlySet<string> = new Set(
  Object.entries(GLOBAL_ARGS).flatMap(([name, definition]) => {
    if (definition.type === "boolean") return [];
    const aliases = [definition.alias ?? []].flat();
    return [`--${name}`, ...aliases.map((alias) => `-${alias}`)];
  }),
);
