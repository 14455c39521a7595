import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { nameOfProgram } from "../../model/jobs/default-name.ts";

/** The spec of a job that sets only its command. */
export const plainSpec = (command: readonly string[]): JobSpec => ({
  ...SPEC_DEFAULTS,
  name: nameOfProgram(command[0] ?? ""),
  command,
  image: "",
  env: {},
  labels: {},
});
