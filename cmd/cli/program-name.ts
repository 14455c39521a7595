import { basename } from "node:path";
import { shellWord } from "../../engine/lib/text/shell-word.ts";
import type { World } from "./world.ts";

export const SLURM_COMMANDS = [
  "sbatch",
  "squeue",
  "sacct",
  "scancel",
  "srun",
  "sinfo",
  "scontrol",
] as const;
export type SlurmCommand = (typeof SLURM_COMMANDS)[number];

/** The words that the name of a link to nl stands for. */
const LINKS: ReadonlyMap<string, readonly string[]> = new Map([
  // Snakemake takes its cancel command as a program name without arguments.
  ["nl-cancel", ["cancel"]],
  ...SLURM_COMMANDS.map((name): [string, string[]] => [name, ["slurm", name]]),
]);

export const impliedCommand = (argv0: string, env: World["env"]): readonly string[] =>
  LINKS.get(basename(argv0)) ?? LINKS.get(basename(env["NL_PROGRAM"] ?? "")) ?? [];

/**
 * The name to print in suggested commands. `scripts/nl` passes on how it was invoked, so that the
 * commands work when pasted.
 */
export function programName(env: World["env"]): string {
  const typed = env["NL_PROGRAM"];
  if (typed === undefined || typed === "" || LINKS.has(basename(typed))) return "nl";
  return basename(typed) === "nl" && Bun.which("nl") === typed ? "nl" : shellWord(typed);
}

export { shellWord };

/**
 * Replaces `nl` in a hint with the program name. In hints, "nl" before another word is always a
 * command; this includes hints from the cluster, which cannot know how the client was started.
 */
export const asTyped = (hint: string, env: World["env"]): string =>
  hint.replace(/(?<![\w/.-])nl(?= (?:--)?[A-Za-z])/g, () => programName(env));
