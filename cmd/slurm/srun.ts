import { appendFileSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../engine/lib/result.ts";
import { REJECTED_STEP_FILE } from "../../engine/model/jobs/script-file.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { execProgram } from "../cli/process/exec-program.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { patternWord } from "../jobs/submit/batch/batch-output.ts";
import { SCRIPT_DIRECTORY } from "../jobs/submit/here.ts";
import { planStep, readSrunOptions, type StepPlan } from "./plan-step.ts";
import type { SlurmRun } from "./run-slurm-command.ts";
import { runTasks, type Sink } from "./run-tasks.ts";
import { type SlurmOptions, unsupported } from "./slurm-options.ts";
import { queueStep } from "./step-queue.ts";

/** The files of a step as shell words; null for the streams of `srun` itself. */
type Files = {
  readonly output: string | null;
  readonly error: string | null;
  readonly appends: boolean;
};

/** Runs a step of the job that it is called in. */
export const srun: SlurmRun = async (words, { world }) => {
  // NL_PROGRAM would make every nl that the command starts act as srun.
  const { NL_PROGRAM: _, ...own } = world.env;
  const directory = own[SCRIPT_DIRECTORY];
  const { options, step } = readStep(words, own);
  // A job from version 1.0 does not name its directory, but its steps still need distinct numbers.
  const id = `${directory === undefined ? process.pid : await queueStep(directory, step)}`;
  const env = { ...own, ...step.variables, SLURM_STEP_ID: id, SLURM_STEPID: id };
  if (options.has("verbose")) world.err(`srun: step ${id} starts, tasks: ${step.tasks}\n`);
  const files = filesOf(options, own);
  if (options.has("chdir")) process.chdir(options.last("chdir") || ".");
  if (step.tasks === 1 && !options.has("label")) return becomeTask(options.operands, files, env);
  const open = createOpener(files);
  const tasks = Array.from({ length: step.tasks }, (_task, rank) => {
    const variables = { ...env, SLURM_PROCID: `${rank}`, SLURM_LOCALID: `${rank}` };
    const number = `${rank}`.padStart(`${step.tasks - 1}`.length);
    return {
      env: variables,
      label: options.has("label") ? `${number}: ` : "",
      out: open(files.output, variables) ?? world.out,
      err: open(files.error, variables) ?? world.err,
    };
  });
  const command = ["/bin/sh", "-c", 'exec "$@"', "srun", ...options.operands];
  const killsOnBadExit = (options.last("kill-on-bad-exit") ?? "0") !== "0";
  return runTasks(tasks, { command, killsOnBadExit, waitSeconds: step.waitSeconds, world });
};

/** The script's exit code may hide a rejection, so it also becomes a note on the job. */
function readStep(
  words: readonly string[],
  env: World["env"],
): { readonly options: SlurmOptions; readonly step: StepPlan } {
  try {
    const options = readSrunOptions(words);
    if (options.operands.length === 0) throw new UsageError("srun needs a command");
    if (env["SLURM_JOB_ID"] === undefined) {
      throw unsupported("srun outside a batch job", "nl run --here -- COMMAND");
    }
    return { options, step: planStep(options, env) };
  } catch (error) {
    const directory = env[SCRIPT_DIRECTORY];
    if (directory) succeeds(() => writeFileSync(join(directory, REJECTED_STEP_FILE), ""));
    throw error;
  }
}

function filesOf(options: SlurmOptions, env: World["env"]): Files {
  const fileWord = (pattern = "all"): string | null =>
    pattern === "all" ? null : patternWord(pattern === "none" ? "/dev/null" : pattern);
  const output = fileWord(options.last("output"));
  const appends = /^a/i.test(options.last("open-mode") ?? env["SLURM_OPEN_MODE"] ?? "");
  return { output, error: fileWord(options.last("error")) ?? output, appends };
}

/** Replaces this process, so that the task gets signals directly and all of the job's memory. */
function becomeTask(command: readonly string[], files: Files, env: World["env"]): never {
  const { output, error, appends } = files;
  const script = [
    ...[output, error].map((file) => (file === null || appends ? "" : `: >${file}`)),
    `exec "$@" ${output === null ? "" : `>>${output}`} ${error === null ? "" : `2>>${error}`}`,
  ];
  const argv = ["sh", "-c", script.join("\n"), "srun", ...command];
  execProgram(
    "/bin/sh",
    argv.map((word) => Buffer.from(word)),
    { ...env, SLURM_PROCID: "0", SLURM_LOCALID: "0" },
  );
  throw nlFailure("refused", "cannot run /bin/sh", "run the command without srun");
}

/** Opens each file once, however many tasks write to it. */
function createOpener({ appends }: Files): (word: string | null, env: World["env"]) => Sink | null {
  const descriptors = new Map<string, number>();
  return (word, env) => {
    if (word === null) return null;
    const path = Bun.spawnSync(["/bin/sh", "-c", `printf %s ${word}`], { env }).stdout.toString();
    if (!descriptors.has(path) && !appends) writeFileSync(path, "");
    const descriptor = descriptors.get(path) ?? openSync(path, "a");
    descriptors.set(path, descriptor);
    return (bytes) => appendFileSync(descriptor, bytes);
  };
}
