import { basename } from "node:path";
import type { World } from "./world.ts";

/**
 * How to type nl again: `scripts/nl` tells how it was typed, so that what is printed as a command
 * works when it is pasted.
 */
export function programName(env: World["env"]): string {
  const typed = env["NL_PROGRAM"];
  if (typed === undefined || typed === "") return "nl";
  return basename(typed) === "nl" && Bun.which("nl") === typed ? "nl" : shellWord(typed);
}

/** A path as one word of a shell: what is printed as a command is pasted as it stands. */
export const shellWord = (text: string): string =>
  /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/**
 * The commands in a hint as they can be typed here. In hints "nl" before another word is always a
 * command; what a cluster answers has them, too, and it cannot know how this nl was started.
 */
export const asTyped = (hint: string, env: World["env"]): string =>
  hint.replace(/(?<![\w/.-])nl(?= (?:--)?[A-Za-z])/g, () => programName(env));
