import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";

/** The spec of a job that sets only its command. */
export const plainSpec = (command: readonly string[]): JobSpec => ({
  ...SPEC_DEFAULTS,
  name: nameOfProgram(command[0] ?? ""),
  command,
  image: "",
  env: {},
  labels: {},
});

const NAME_LENGTH_MAX = 40;

/** The default job name: the program's base name if it is a plain word. */
export function nameOfProgram(line: string): string {
  const program = line.trim().split(/\s/, 1)[0]?.split("/").at(-1) ?? "";
  return /^[\w.+-]+$/.test(program) ? program.slice(0, NAME_LENGTH_MAX) : "job";
}
