import { GLOBAL_SPELLINGS } from "./find-command.ts";
import type { Reporting } from "./report-error.ts";

/** How to report an error, read without parsing so that it also works for an invalid command line. */
export function prescanArgs(words: readonly string[]): Reporting {
  const end = words.indexOf("--");
  const own = end < 0 ? words : words.slice(0, end);
  const name = commandName(own);
  const isWaiting = name === "submit" && own.includes("--wait");
  const exitsAsJob = name === "run" || name === "wait" || isWaiting;
  return { exitsAsJob, format: formatIn(own) };
}

/** The first word that is not a flag, or empty. */
function commandName(words: readonly string[]): string {
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? "";
    if (!word.startsWith("-")) return word;
    if (GLOBAL_SPELLINGS.get(word)?.sets === null) at += 1;
  }
  return "";
}

function formatIn(words: readonly string[]): string | null {
  const at = words.findLastIndex((word) => /^(-o|--output)(=|$)/.test(word));
  const [, inline] = (words[at] ?? "").split("=");
  return at < 0 ? null : (inline ?? words[at + 1] ?? null);
}
