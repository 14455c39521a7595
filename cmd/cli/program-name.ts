import { basename } from "node:path";
import type { World } from "./world.ts";

/**
 * The name to print in suggested commands. `scripts/nl` passes on how it was invoked, so that the
 * commands work when pasted.
 */
export function programName(env: World["env"]): string {
  const typed = env["NL_PROGRAM"];
  if (typed === undefined || typed === "") return "nl";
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
