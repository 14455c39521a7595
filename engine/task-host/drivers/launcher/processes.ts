import { LAUNCHER_NAME } from "./launcher-files.ts";
import { ERRNO, O, PR, SIG } from "./linux.ts";
import { type Argument, LAUNCHER_FD, PLAN_FD, type Plan, STATUS_FD } from "./plan.ts";

const HANDLERS = { default: 0, ignore: 1 } as const;
export const SIGNAL_SET_BYTES = 8;
const PARENT_EXITED = "the parent process has exited";

/** A change of the user or group cancels this, so it must come after one. */
export function dieWithParent(plan: Plan, parentPid: number): void {
  plan.onFailure(PARENT_EXITED);
  plan.call("prctl", PR.SET_PDEATHSIG, SIG.KILL);
  // No signal comes from a parent that died before the request.
  plan.expect(parentPid, "getppid");
}

/**
 * The same for a child that has no pid for its parent. Call it before the fork, and its result in
 * the child. The child detects an earlier death by the end of a pipe.
 */
export function prepareToDieWithParent(plan: Plan): () => void {
  plan.onFailure("cannot create a pipe");
  const [readFd, writeFd] = plan.pipe(O.NONBLOCK);
  return () => {
    plan.onFailure(PARENT_EXITED);
    plan.call("prctl", PR.SET_PDEATHSIG, SIG.KILL);
    plan.close(writeFd);
    plan.expectError(ERRNO.EAGAIN, "read", readFd, new Uint8Array(1), 1);
    plan.close(readFd);
  };
}

/** The plan continues in a child, in these new namespaces. The parent exits with its exit code. */
export function continueInChild(
  plan: Plan,
  namespaces: number,
  beforeExit?: (exitCode: Argument) => void,
): void {
  plan.onFailure(namespaces === 0 ? "cannot create a process" : "cannot create the namespaces");
  plan.unless([0], ["clone", namespaces | SIG.CHLD], (child) => {
    const exitCode = plan.call("wait", child);
    beforeExit?.(exitCode);
    plan.call("exit", exitCode);
  });
}

/**
 * As process 1, the command would ignore signals that it has no handler for. If the command leaves
 * processes behind, process 1 reports the exit code and keeps the sandbox alive until the host
 * closes the status socket.
 */
export function continueBelowInit(plan: Plan): void {
  continueInChild(plan, 0, (exitCode) => {
    plan.unless([ERRNO.ESRCH], ["kill", -1, 0], () => {
      plan.call("report", exitCode);
      plan.tolerate("any error", "read", STATUS_FD, new Uint8Array(1), 1);
    });
  });
}

/** A shutdown may signal every process, and a sandbox would die with the one outside it. */
export function handleStopSignals(plan: Plan, handler: keyof typeof HANDLERS): void {
  plan.onFailure("cannot set the handlers of signals");
  const action = [HANDLERS[handler], 0, 0, 0];
  for (const signal of [SIG.HUP, SIG.TERM]) {
    plan.call("rt_sigaction", signal, action, 0, SIGNAL_SET_BYTES);
  }
}

/** Closes the files from which the launcher started, after one of which the kernel has named it. */
export function closeLauncherFiles(plan: Plan): void {
  plan.onFailure("cannot close the launcher's files");
  plan.close(PLAN_FD, LAUNCHER_FD);
  plan.call("prctl", PR.SET_NAME, LAUNCHER_NAME);
}

/** The variables as `execve` takes them. */
export const variablesOf = (env: Readonly<Record<string, string>>): readonly (string | 0)[] => [
  ...Object.entries(env).map(([name, value]) => `${name}=${value}`),
  0,
];
