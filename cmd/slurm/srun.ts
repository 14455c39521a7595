import { nlFailure } from "../cli/nl-failure.ts";
import { execProgram } from "../cli/process/exec-program.ts";
import { UsageError } from "../cli/usage-error.ts";
import { patternWord } from "../jobs/submit/batch/batch-output.ts";
import { IGNORED_TASKS, TASK_OPTIONS } from "./job-environment.ts";
import type { SlurmRun } from "./run-slurm-command.ts";
import { declareOptions, SlurmOptions, unsupported } from "./slurm-options.ts";

/** The command has all of the job's resources, so only the options for files change anything. */
const OPTIONS = declareOptions(
  "kill-on-bad-exit:K overlap unbuffered:u",
  "cpu-bind cpus-per-task:c error:e job-name:J nodes:N ntasks:n ntasks-per-node open-mode output:o",
);

const ONE_TASK = "a job is a single task; use an array for several";

/** Replaces this process with the command. */
export const srun: SlurmRun = (words, { world }) => {
  const options = new SlurmOptions(words, { options: OPTIONS, takesCommand: true });
  // NL_PROGRAM would make every nl that the command starts act as srun.
  const { NL_PROGRAM: _, ...env } = world.env;
  if (options.operands.length === 0) throw new UsageError("srun needs a command");
  if (env["SLURM_JOB_ID"] === undefined) {
    throw unsupported("srun outside a batch job", "nl run --here -- COMMAND");
  }
  for (const [name, value] of options.given) {
    if (TASK_OPTIONS.includes(name) && value !== "1")
      throw unsupported(`--${name}=${value}`, ONE_TASK);
  }
  if (env[IGNORED_TASKS] !== undefined && !options.has("ntasks")) {
    throw unsupported(`srun in a job with ${env[IGNORED_TASKS]}`, ONE_TASK);
  }
  const output = fileWord(options.last("output"));
  const error = fileWord(options.last("error")) ?? output;
  const appends = /^a/i.test(options.last("open-mode") ?? env["SLURM_OPEN_MODE"] ?? "");
  const script = [
    ...[output, error].map((file) => (file === null || appends ? "" : `: >${file}`)),
    `exec "$@" ${output === null ? "" : `>>${output}`} ${error === null ? "" : `2>>${error}`}`,
  ];
  const argv = ["sh", "-c", script.join("\n"), "srun", ...options.operands];
  execProgram(
    "/bin/sh",
    argv.map((word) => Buffer.from(word)),
    env,
  );
  throw nlFailure("refused", "cannot run /bin/sh", "run the command without srun");
};

function fileWord(pattern: string | undefined): string | null {
  if (pattern === undefined || pattern === "all") return null;
  // Every step would get the same name, and overwrite the previous file.
  const [step] = /%\d*[sJ]/.exec(pattern.replaceAll("%%", "")) ?? [];
  if (step !== undefined) throw unsupported(`${step} in a file name`, "steps have no numbers");
  return patternWord(pattern === "none" ? "/dev/null" : pattern);
}
