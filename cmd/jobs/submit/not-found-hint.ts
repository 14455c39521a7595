import { existsSync } from "node:fs";
import type { Job } from "../../../engine/client/client.ts";

/** The shell's exit code for a program that was not found. */
const EXIT_NOT_FOUND = 127;

/** A hint for a job whose program was not found; empty if none applies. */
export function notFoundHint(job: Job): string {
  const { exitCode, spec, attempts } = job;
  if (exitCode !== EXIT_NOT_FOUND || spec === undefined) return "";
  const [program = "", ...rest] = spec.command;
  // One word with spaces is probably a shell command line, as ssh accepts.
  if (rest.length === 0 && /\s/.test(program)) {
    return "to run a shell command line: nl run -- sh -c LINE";
  }
  if (/\.(?:ya?ml|json|sbatch|slurm)$/.test(program))
    return "pass a job file with -f: nl submit --wait -f FILE";
  if (needsNoGuess(job)) return "";
  if (!program.includes("/") && existsSync(program)) {
    return `${program} is in your current directory: use --upload . and run it as ./${program}`;
  }
  if (/^\.\.?\//.test(program) && spec.upload === "") {
    return "jobs cannot see your current directory: use --here, or send it with --upload .";
  }
  const isDefaultImage = spec.image === "" && attempts.at(-1)?.driver === "docker";
  return isDefaultImage
    ? "the job ran in the node's default image: choose another with --image NAME, or use the " +
        "node's programs with --driver process"
    : "";
}

/** Whether the job had no sandbox, or its node has found the cause, such as a link out of it. */
const needsNoGuess = ({ detail, spec }: Job): boolean =>
  Boolean(spec?.here) || (Boolean(detail) && spec?.artifacts.length === 0);
