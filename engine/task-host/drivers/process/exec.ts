import { err, ok, type Result } from "../../../lib/result.ts";
import { signalNumber } from "../exit-signal.ts";
import type { AccountProgram, ExecLaunch, RunningExec, TaskLaunch } from "../task-driver.ts";
import type { TaskCgroup } from "./cgroups.ts";
import { type LaunchedProcess, launchProcess } from "./launch-process.ts";
import type { Sandbox } from "./sandbox.ts";

type ExecTarget = {
  readonly sandbox: Sandbox;
  readonly launch: TaskLaunch;
  readonly cgroup: TaskCgroup | null;
  /** The pid of the task's main process, or null if it has exited. */
  readonly mainPid: number | null;
};

/** Runs a command inside the sandbox of a process task. */
export async function execInTask(
  { sandbox, launch, cgroup, mainPid }: ExecTarget,
  { command, terminal, ...streams }: ExecLaunch,
): Promise<Result<RunningExec, string>> {
  if (mainPid === null) return err("the job's process has just exited");
  const spec = { ...launch.spec, command, entrypoint: [] };
  const env = terminal === null ? launch.env : { TERM: "xterm", ...launch.env };
  const joined = { pid: mainPid, hasTerminal: terminal !== null };
  const paths = cgroup?.metered?.paths;
  const started = await launchProcess({
    sandbox: {
      ...sandbox,
      enter: (again) => ok(sandbox.join({ ...again, cgroup: paths }, joined)),
    },
    launch: { ...launch, ...streams, spec, env },
    cgroup: joining(cgroup),
    signal: new AbortController().signal,
    terminal,
  });
  return started.ok ? ok(runningExec(started.value)) : err(started.error.detail);
}

/** Runs a program as the account of a job with `here`, but not as a part of its task. */
export async function runAsAccount(
  { sandbox, launch }: Pick<ExecTarget, "sandbox" | "launch">,
  { command, ...streams }: AccountProgram,
): Promise<Result<RunningExec, string>> {
  // The job may have removed its directory. A mail server delivers in the background.
  const own = { command, entrypoint: [], here: "/", killGraceMillis: 0 };
  const spec = { ...launch.spec, ...own, killMode: "process" } as const;
  // With the task's marks, its processes would count as the task's.
  const env = { ...launch.env, NL_FENCE: "0" };
  const started = await launchProcess({
    sandbox,
    launch: { ...launch, ...streams, spec, env, onNote: () => undefined },
    cgroup: null,
    signal: new AbortController().signal,
  });
  return started.ok ? ok(runningExec(started.value)) : err(started.error.detail);
}

const runningExec = ({ exited, kill, resize }: LaunchedProcess): RunningExec => ({
  exited: exited.then(({ exitCode, signal }) => exitCode ?? 128 + signalNumber(signal)),
  resize: async (size) => resize(size),
  kill: async () => void (await kill()),
});

/** The command shares the task's limits, but does not own the task's other processes. */
const joining = (cgroup: TaskCgroup | null): TaskCgroup => ({
  joinFiles: cgroup?.joinFiles ?? [],
  processes: () => [],
  kill: () => undefined,
  oomKills: () => 0,
  rejectedForks: () => 0,
  metered: null,
  remove: async () => undefined,
});
