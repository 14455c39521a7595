import { closeSync, existsSync, openSync, readlinkSync } from "node:fs";
import { parentNamespace } from "../../libc.ts";
import { CLONE, ERRNO, O } from "../launcher/linux.ts";
import type { Plan } from "../launcher/plan.ts";
import { emptyBoundingSet } from "../launcher/privileges.ts";
import {
  closeLauncherFiles,
  continueInChild,
  dieWithParent,
  handleStopSignals,
  prepareToDieWithParent,
} from "../launcher/processes.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { becomeTaskUser, confine, runInSandbox } from "./confinement.ts";
import type { Joined } from "./sandbox.ts";

const NAMESPACES = ["uts", "ipc", "net", "cgroup", "pid", "mnt"];

const STDIN_FD = 0;
const TIOCSCTTY = 0x540e;
const TIOCNOTTY = 0x5422;

/**
 * Runs a command in the sandbox of a running task. Only the child is visible to the task, and it
 * has the task's filter from the start.
 */
export function joinSandbox(plan: Plan, launch: TaskLaunch, { pid, hasTerminal }: Joined): void {
  closeLauncherFiles(plan);
  handleStopSignals(plan, "ignore");
  enterNamespaces(plan, pid);
  dieWithParent(plan, process.pid);
  emptyBoundingSet(plan);
  // The signal at a parent's death is sent only if the parent may signal the child.
  confine(plan, launch, ["KILL"]);
  // Shells fail on a terminal that belongs to a process outside their pid namespace.
  plan.onFailure("cannot release the terminal");
  if (hasTerminal) plan.tolerate([ERRNO.ENOTTY], "ioctl", STDIN_FD, TIOCNOTTY);
  const tieToParent = prepareToDieWithParent(plan);
  continueInChild(plan, 0);
  plan.onFailure("cannot start a session");
  plan.call("setsid");
  if (hasTerminal) plan.call("ioctl", STDIN_FD, TIOCSCTTY, 0);
  becomeTaskUser(plan, launch);
  tieToParent();
  runInSandbox(plan, launch);
}

/** The outermost user namespace gives the right to enter the others. The innermost has the ids. */
function enterNamespaces(plan: Plan, pid: number): void {
  plan.onFailure("cannot open the job's namespaces");
  const [outermost, ...inner] = passUserNamespaces(plan, pid);
  const root = plan.open(`/proc/${pid}/root`, O.PATH);
  const others = NAMESPACES.filter((name) => isOther(pid, name)).map((name) => ({
    name,
    fd: plan.open(`/proc/${pid}/ns/${name}`, O.RDONLY),
  }));
  const enterUser = (fd: number): void => {
    plan.onFailure("cannot enter the job's user namespace");
    plan.call("setns", fd, CLONE.NEWUSER);
    plan.close(fd);
  };
  if (outermost !== undefined) enterUser(outermost);
  for (const { name, fd } of others) {
    plan.onFailure(`cannot enter the job's ${name} namespace`);
    plan.call("setns", fd, 0);
    plan.close(fd);
  }
  plan.onFailure("cannot enter the job's root directory");
  plan.call("fchdir", root);
  plan.call("chroot", ".");
  plan.close(root);
  for (const fd of inner) enterUser(fd);
}

/** False if the kernel has no such namespaces. Throws if the process cannot be inspected. */
function isOther(pid: number, name: string): boolean {
  const own = `/proc/self/ns/${name}`;
  return existsSync(own) && readlinkSync(`/proc/${pid}/ns/${name}`) !== readlinkSync(own);
}

/** The user namespaces between this process and `pid`, outermost first, as the launcher's files. */
function passUserNamespaces(plan: Plan, pid: number): readonly number[] {
  if (!isOther(pid, "user")) return [];
  const own = readlinkSync("/proc/self/ns/user");
  const found: number[] = [];
  let fd: number | null = openSync(`/proc/${pid}/ns/user`, "r");
  while (fd !== null && readlinkSync(`/proc/self/fd/${fd}`) !== own) {
    found.unshift(plan.pass(fd));
    fd = parentNamespace(fd);
  }
  if (fd !== null) closeSync(fd);
  return found;
}
