import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { planStep, readSrunOptions } from "./plan-step.ts";

/** `srun` as the name of a command, and the rest of that command. */
const SRUN =
  /(?:^|[;&|({`]|\b(?:if|do|then|else|time|exec|nohup)\s)\s*(?:\w+=\S*\s+)*(?:[\w./-]*\/)?srun\s((?:"[^"]*"|'[^']*'|\$\([^)]*\)+|[^;&|)`])*)/g;
const WORD = /(?:"[^"]*"|'[^']*'|\$\([^)]*\)+|\S)+/g;

/** Reports the `srun` lines of a script that will be rejected in a job with these variables. */
export function srunWarnings(script: string, env: World["env"]): readonly string[] {
  const lines = script.replaceAll("\\\n", " ").replace(/(?:^|[ \t])#.*/gm, "");
  const commands = lines.split("\n").flatMap((line) => [...line.matchAll(SRUN)]);
  const warnings = commands.flatMap(([, rest = ""]) => {
    try {
      const words = (rest.match(WORD) ?? []).map((word) => knownText(word, env));
      planStep(readSrunOptions(words), env);
      return [];
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return `the script's srun will fail: ${[error.message, error.hint].filter(Boolean).join("; ")}`;
    }
  });
  return [...new Set(warnings)];
}

/** A value that only the job can compute counts as 1. */
const knownText = (word: string, env: World["env"]): string =>
  word
    .replace(/["']/g, "")
    .replace(/\$\{?(SLURM_\w+)\}?$/, (text, name: string) => env[name] ?? text)
    .replace(/\$.*/, "1");
