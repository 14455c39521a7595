import { constants } from "node:fs";
import { plainPath } from "../../../model/files/plain-path.ts";
import { DEFAULT_UMASK } from "../../../model/jobs/here.ts";
import { AT_FDCWD } from "../launcher/linux.ts";
import { type Plan, STATUS_FD } from "../launcher/plan.ts";
import { variablesOf } from "../launcher/processes.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { type ElementRequest, MARKS } from "./sandbox.ts";
import { SYSTEM_PATH } from "./system-path.ts";

const STDERR_FD = 2;
const EXIT_NOT_EXECUTABLE = 126;
const NO_SHELL = "nl: cannot run the command: Argument list too long, or /bin/sh is missing\n";

/** The last steps of a plan, which run as the task's user: its directory and its command. */
export function runMainProgram(plan: Plan, launch: TaskLaunch, home: string): void {
  const request = elementRequest(launch, home);
  const { directory } = request;
  setUmask(plan, launch);
  plan.onFailure(`the job's workdir ${directory} does not exist and cannot be created`);
  for (const { index, 0: name } of directory.matchAll(/[^/]+/g)) {
    plan.tolerate("any error", "mkdirat", AT_FDCWD, directory.slice(0, index) + name, 0o777);
  }
  plan.call("chdir", directory);
  runCommand(plan, request);
}

export function setUmask(plan: Plan, { spec }: TaskLaunch): void {
  plan.call("umask", Number.parseInt(spec.umask || DEFAULT_UMASK, 8));
}

/**
 * Reports the pid, which signals that the setup is complete, and executes the command. As in a
 * shell, a missing command exits with 127 and a non-executable one with 126.
 */
export function runCommand(plan: Plan, { command, env }: ElementRequest): void {
  const [argv, variables] = [[...command, 0], variablesOf(env)];
  plan.call("report", plan.call("getpid"));
  plan.close(STATUS_FD);
  const paths = programPaths(command[0] ?? "", env["PATH"] ?? "");
  // A shell runs a script without an interpreter line, or reports why the command cannot run.
  const shell = ["/bin/sh", "-c", 'exec "$@"', "nl", ...argv];
  const leaveToShell = (): void => {
    plan.tolerate("any error", "execve", "/bin/sh", shell, variables);
    plan.call("write", STDERR_FD, NO_SHELL, NO_SHELL.length);
    plan.call("exit", EXIT_NOT_EXECUTABLE);
  };
  for (const path of paths) {
    plan.unless("any error", ["faccessat", AT_FDCWD, path, constants.X_OK], () => {
      plan.tolerate("any error", "execve", path, argv, variables);
      leaveToShell();
    });
  }
  leaveToShell();
}

/** What the task runs, whether the launcher or a starter executes it. */
export function elementRequest(launch: TaskLaunch, home: string, start = home): ElementRequest {
  const { workdir, entrypoint, command } = launch.spec;
  const directory = workdir || start;
  return {
    directory,
    env: { PWD: plainPath(directory), PATH: SYSTEM_PATH, HOME: home, ...launch.env },
    command: [...entrypoint.filter((word) => word !== ""), ...command],
  };
}

/**
 * The environment of the sandbox's own programs, whose marks identify them from the start. The
 * job's variables could make them load libraries as root.
 */
export function entryEnvironment({ env }: TaskLaunch): TaskLaunch["env"] {
  const marks = Object.entries(env).filter(([name]) => MARKS.includes(name));
  return { PATH: SYSTEM_PATH, ...Object.fromEntries(marks) };
}

/** In the order of execvp(3). */
const programPaths = (name: string, path: string): readonly string[] =>
  name.includes("/") ? [name] : path.split(":").map((directory) => `${directory || "."}/${name}`);
