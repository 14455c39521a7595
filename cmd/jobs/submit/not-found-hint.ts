import { existsSync } from "node:fs";
import type { Job } from "../../../engine/client/client.ts";

/** Of a program that was not found, as a shell says it. */
const EXIT_NOT_FOUND = 127;

/** What brings the program that a job did not find: a sentence, or empty where nl knows of nothing. */
export function notFoundHint({ exitCode, spec, attempts }: Job): string {
  if (exitCode !== EXIT_NOT_FOUND || spec === undefined) return "";
  const [program = "", ...rest] = spec.command;
  // As for ssh: hardly the name of a program.
  if (rest.length === 0 && /\s/.test(program)) {
    return "a line for a shell needs one: nl run -- sh -c LINE";
  }
  if (/\.(?:ya?ml|json|sbatch|slurm)$/.test(program))
    return "a job file is named by -f: nl submit --wait -f FILE";
  if (!program.includes("/") && existsSync(program)) {
    return `${program} is a file of the directory you are in: --upload . takes it along, ./${program} runs it`;
  }
  if (/^\.\.?\//.test(program) && spec.upload === "") {
    return "a job does not see the directory you are in: --upload . takes it along";
  }
  const isDefaultImage = spec.image === "" && attempts.at(-1)?.driver === "docker";
  return isDefaultImage
    ? "it ran in the node's default image: --image NAME has other programs, --driver process takes the node's own"
    : "";
}
