import {
  chmodSync,
  chownSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import type { Result } from "../../lib/result.ts";
import { succeeds } from "../../lib/result.ts";
import { WORK_DIRECTORY } from "../../model/files/artifact-paths.ts";
import type { AttemptId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { ownUser } from "../files/prepare-sandbox.ts";
import { UPLOAD_DIRECTORY } from "../files/unpack-upload.ts";
import { storedInput } from "./standard-input.ts";
import {
  EMPTY_SANDBOX,
  type OutputStream,
  type RunningTask,
  type StartFailure,
  type TaskExit,
  type TaskLaunch,
} from "./task-driver.ts";
import { unlessAborted } from "./unless-aborted.ts";

/** The part of a driver that the probe job uses. */
export type ProbedDriver = {
  readonly hasMounts: boolean;
  start(launch: TaskLaunch): Promise<Result<Pick<RunningTask, "exited" | "kill">, StartFailure>>;
  remove(attemptId: AttemptId): Promise<void>;
};

/** `no-programs`: the job started, but found no `sh` or `cat`. `interrupted` proves nothing. */
export type ProbeOutcome =
  | { readonly kind: "passed" }
  | { readonly kind: "failed" | "no-programs" | "interrupted"; readonly detail: string };

/** No shell or sandbox exits with this code by itself. */
export const PROBE_EXIT_CODE = 42;
/** A program was not found, or cannot be executed. */
const NO_PROGRAM_CODES: readonly (number | null)[] = [126, 127];
/** The shell has to fork, because it continues after `cat`. */
const SCRIPT = `cat input && cat input >output && exit ${PROBE_EXIT_CODE}`;

/**
 * Runs a job with an upload, as the user that such a job has. It reads a file, writes another, forks
 * and returns an exit code. Throws on a disk error.
 */
export async function runProbeJob(
  driver: ProbedDriver,
  hostDirectory: string,
  signal: AbortSignal,
): Promise<ProbeOutcome> {
  const directory = mkdtempSync(join(hostDirectory, "probe-"));
  // Unique, because other hosts on this machine also run probes.
  const attemptId = `probe${crypto.randomUUID().slice(0, 7)}.1` as AttemptId;
  try {
    return await run(driver, probeLaunch(attemptId, directory, driver.hasMounts), signal);
  } finally {
    await driver.remove(attemptId);
    // A daemon that has stopped cannot give the files back.
    succeeds(() => rmSync(directory, { recursive: true, force: true }));
  }
}

type Output = Record<OutputStream, string>;
type ProbeLaunch = Omit<TaskLaunch, "onOutput">;

/** The file contains the attempt's ID. A job without mounts saves it from its standard input. */
function probeLaunch(attemptId: AttemptId, directory: string, hasMounts: boolean): ProbeLaunch {
  const spec = { ...SPEC_DEFAULTS, name: "", image: "", env: {}, labels: {}, entrypoint: ["sh"] };
  // A driver kills every process with the marks of a task that has ended, so they must be unique.
  const env = { NL_JOB_ID: attemptId };
  const launch = { ...EMPTY_SANDBOX, attemptId, directory, fence: 0, clusterId: "probe", env };
  if (!hasMounts) {
    const command = ["-c", `cat >input && ${SCRIPT}`];
    return { ...launch, spec: { ...spec, command }, stdin: storedInput(Buffer.from(attemptId)) };
  }
  const source = join(directory, UPLOAD_DIRECTORY);
  mkdirSync(source);
  writeFileSync(join(source, "input"), attemptId);
  // The job's user must be able to read them, regardless of the umask.
  chmodSync(source, 0o755);
  chmodSync(join(source, "input"), 0o644);
  const withUpload = { ...spec, command: ["-c", SCRIPT], workdir: WORK_DIRECTORY, upload: "probe" };
  const own = ownUser(withUpload);
  // If this fails, so does the job, which then reports the cause.
  if (own === null) succeeds(() => chownSync(source, launch.uid, launch.gid));
  return {
    ...launch,
    ...own,
    isOwnAccount: own !== null,
    spec: withUpload,
    mounts: [{ source, target: WORK_DIRECTORY, readOnly: false }],
  };
}

async function run(
  driver: ProbedDriver,
  launch: ProbeLaunch,
  signal: AbortSignal,
): Promise<ProbeOutcome> {
  const late = { kind: "interrupted", detail: "a test job did not finish in time" } as const;
  const chunks = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] };
  const onOutput: TaskLaunch["onOutput"] = (stream, bytes) => {
    chunks[stream].push(Buffer.from(bytes));
  };
  const started = await driver.start({ ...launch, onOutput });
  if (!started.ok) {
    const { kind, detail } = started.error;
    return signal.aborted ? late : { kind: kind === "aborted" ? "interrupted" : "failed", detail };
  }
  const exit = await unlessAborted(signal, started.value.exited).catch(() => null);
  if (exit === null) {
    await started.value.kill();
    return late;
  }
  const textOf = (stream: OutputStream): string => Buffer.concat(chunks[stream]).toString();
  return outcomeOf(exit, { stdout: textOf("stdout"), stderr: textOf("stderr") }, launch);
}

function outcomeOf(exit: TaskExit, output: Output, launch: ProbeLaunch): ProbeOutcome {
  if (exit.lostDetail !== "") return { kind: "interrupted", detail: exit.lostDetail };
  const ending = exit.signal || `exit code ${exit.exitCode}`;
  const cause = output.stderr.trim().split("\n")[0] || ending;
  const kind = NO_PROGRAM_CODES.includes(exit.exitCode) ? "no-programs" : "failed";
  if (output.stdout !== launch.attemptId)
    return { kind, detail: `a test job did not read its file (${cause})` };
  if (!hasWritten(launch))
    return { kind, detail: `a test job could not write to ${WORK_DIRECTORY} (${cause})` };
  if (exit.exitCode === PROBE_EXIT_CODE) return { kind: "passed" };
  return { kind, detail: `a test job returned ${ending} instead of ${PROBE_EXIT_CODE}` };
}

/** Whether the file has reached the node. Without mounts, the exit code shows that it was written. */
const hasWritten = ({ mounts, attemptId }: ProbeLaunch): boolean =>
  mounts.every(
    ({ source }) =>
      lstatSync(join(source, "output"), { throwIfNoEntry: false })?.size === attemptId.length,
  );
