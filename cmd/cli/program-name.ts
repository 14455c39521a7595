import { basename } from "node:path";
import type { World } from "./world.ts";

/** Snakemake takes its cancel command as a program name without arguments. */
const CANCEL_LINK = "nl-cancel";

/** The words that the program's own name stands for: a link named `nl-cancel` is `nl cancel`. */
export const impliedCommand = (argv0: string, env: World["env"]): readonly string[] =>
  [argv0, env["NL_PROGRAM"] ?? ""].some((path) => basename(path) === CANCEL_LINK) ? ["cancel"] : [];

/**
 * The name to print in suggested commands. `scripts/nl` passes on how it was invoked, so that the
 * commands work when pasted.
 */
export function programName(env: World["env"]): string {
  const typed = env["NL_PROGRAM"];
  if (typed === undefined || typed === "" || basename(typed) === CANCEL_LINK) return "nl";
  return basename(typed) === "nl" && Bun.which("nl") === typed ? "nl" : shellWord(typed);
}

/** Quotes text as one shell word, so that a printed command can be pasted. */
export const shellWord = (text: string): string =>
  /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/**
 * Replaces `nl` in a hint with the program name. In hints, "nl" before another word is always a
 * command; this includes hints from the cluster, which cannot know how the client was started.
 */
export const asTyped = (hint: string, env: World["env"]): string =>
  hint.replace(/(?<![\w/.-])nl(?= (?:--)?[A-Za-z])/g, () => programName(env));
