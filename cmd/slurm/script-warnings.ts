import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { planStep, readSrunOptions } from "./plan-step.ts";
import { readHostList } from "./scontrol.ts";

/** `srun` or `scontrol` as the name of a command, and the rest of that command. */
const COMMAND =
  /(?:^|[;&|({`]|\b(?:if|do|then|else|time|exec|nohup)\s)\s*(?:\w+=\S*\s+)*(?:[\w./-]*\/)?(srun|scontrol)\s((?:"[^"]*"|'[^']*'|\$\([^)]*\)+|[^;&|)`])*)/g;
const WORD = /(?:"[^"]*"|'[^']*'|\$\([^)]*\)+|\S)+/g;

/** Reports the commands of a script that will be rejected in a job with these variables. */
export function scriptWarnings(script: string, known: World["env"]): readonly string[] {
  const env = { SLURM_JOB_ID: "1", SLURMD_NODENAME: "1", ...known };
  const lines = script.replaceAll("\\\n", " ").replace(/(?:^|[ \t])#.*/gm, "");
  const commands = lines.split("\n").flatMap((line) => [...line.matchAll(COMMAND)]);
  const warnings = commands.flatMap(([, name, rest = ""]) => {
    try {
      const words = (rest.match(WORD) ?? []).map((word) => knownText(word, env));
      if (name === "srun") planStep(readSrunOptions(words), env);
      else readHostList(words);
      return [];
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return `the script's ${name} will fail: ${[error.message, error.hint].filter(Boolean).join("; ")}`;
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
