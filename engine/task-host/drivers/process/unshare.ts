import { existsSync, realpathSync, statSync } from "node:fs";
import { unreachable } from "../../../lib/assert.ts";
import { AF, CLONE, ERRNO, MS, SOCK_DGRAM } from "../launcher/linux.ts";
import { readMountTable } from "../launcher/mount-table.ts";
import { type Bind, NewRoot, NO_PRIVILEGES } from "../launcher/new-root.ts";
import type { Plan } from "../launcher/plan.ts";
import { emptyBoundingSet, mapUser, passCapabilities } from "../launcher/privileges.ts";
import {
  closeLauncherFiles,
  continueInChild,
  prepareToDieWithParent,
} from "../launcher/processes.ts";
import { INIT_MEMORY_FILES, type Mount, type TaskLaunch } from "../task-driver.ts";
import { namespaceSandbox, type Role, starterCapabilities } from "./namespace-sandbox.ts";
import { isRoot, type Sandbox, shmBytesOf, tmpBytesOf } from "./sandbox.ts";
import { type SystemEntry, systemLayout } from "./system-layout.ts";

const NAMESPACES = CLONE.NEWNS | CLONE.NEWPID | CLONE.NEWIPC | CLONE.NEWUTS | CLONE.NEWCGROUP;
const HOSTNAME = "job";
const READ_ONLY = NO_PRIVILEGES | MS.RDONLY;
const EMPTY_DIRECTORY = { type: "tmpfs", flags: READ_ONLY, options: "mode=755" };

const SIOCSIFFLAGS = 0x8914;
/** A `struct ifreq` with the name of the interface and IFF_UP. */
const LOOPBACK_UP = Buffer.from(`${"lo".padEnd(16, "\0")}\x01`.padEnd(40, "\0"));

/** Their owner can write them even without capabilities. */
const KERNEL_SETTINGS = ["/proc/sys", "/proc/sysrq-trigger", "/proc/irq", "/proc/bus"];

const DEVICES = ["null", "zero", "full", "random", "urandom", "tty"].map((name) => `/dev/${name}`);
const DEVICE_LINKS = Object.entries({
  "/dev/fd": "/proc/self/fd",
  "/dev/stdin": "/proc/self/fd/0",
  "/dev/stdout": "/proc/self/fd/1",
  "/dev/stderr": "/proc/self/fd/2",
  "/dev/core": "/proc/kcore",
  "/dev/ptmx": "pts/ptmx",
});

/** The sandbox that the launcher builds by itself, without any program of the host (ADR-0077). */
export function unshareSandbox(): Sandbox {
  return namespaceSandbox({ name: "unshare", programs: [] }, (plan, launch, role) => {
    closeLauncherFiles(plan);
    createNamespaces(plan, launch);
    createRoot(plan, launch, role);
    if (role === "starter") passCapabilities(plan, starterCapabilities());
    emptyBoundingSet(plan);
  });
}

function createNamespaces(plan: Plan, launch: TaskLaunch): void {
  const network = launch.spec.network === "none" ? CLONE.NEWNET : 0;
  const tieToParent = prepareToDieWithParent(plan);
  continueInChild(plan, NAMESPACES | network | (isRoot() ? 0 : CLONE.NEWUSER));
  tieToParent();
  if (!isRoot()) mapUser(plan, launch);
  plan.onFailure("cannot start a session");
  plan.call("setsid");
  // A service or a container may be denied the name and the loopback. Isolation needs neither.
  plan.onFailure("cannot set the host name");
  plan.tolerate([ERRNO.EPERM], "sethostname", HOSTNAME, HOSTNAME.length);
  if (network === 0) return;
  plan.onFailure("cannot start the loopback interface");
  const socket = plan.call("socket", AF.INET, SOCK_DGRAM);
  plan.tolerate([ERRNO.EPERM], "ioctl", socket, SIOCSIFFLAGS, LOOPBACK_UP);
  plan.close(socket);
}

function createRoot(plan: Plan, launch: TaskLaunch, role: Role): void {
  const binds = launch.mounts.map(bindOf);
  const root = new NewRoot(plan, readMountTable());
  for (const entry of systemLayout(launch)) addEntry(root, entry);
  mountProc(root, role);
  mountDevices(root, launch);
  root.mount("/tmp", inMemory(`mode=1777,size=${tmpBytesOf(launch.spec)}`));
  for (const bind of binds) root.bindUntrusted(bind);
  root.enter();
}

function bindOf({ source, target, readOnly }: Mount): Bind {
  // Looking inside triggers an automount, which must happen before the mount table is read.
  const isDirectory = existsSync(`${source}/.`) || statSync(source).isDirectory();
  const flags = readOnly ? READ_ONLY : NO_PRIVILEGES;
  return { source: realpathSync(source), target, isDirectory, flags };
}

function addEntry(root: NewRoot, entry: SystemEntry): void {
  if (entry.kind === "bind") root.bind({ ...entry, flags: READ_ONLY });
  else if (entry.kind === "text") root.write(entry.target, entry.text);
  else if (entry.kind === "link") root.link(entry.target, entry.source);
  else if (entry.kind === "copy") root.copy(entry.target, entry.source);
  else if (entry.kind === "empty directory") root.mount(entry.target, EMPTY_DIRECTORY);
  else unreachable(entry.kind);
}

function mountProc(root: NewRoot, role: Role): void {
  const flags = NO_PRIVILEGES | MS.NOEXEC;
  root.mount("/proc", { type: "proc", flags, options: "" });
  for (const path of KERNEL_SETTINGS) root.protect(path, flags);
  // Unless nl is root, process 1 has the task's user. A starter protects its memory itself.
  if (isRoot() || role === "starter") return;
  for (const target of INIT_MEMORY_FILES) {
    root.bind({ source: "/dev/null", target, isDirectory: false, flags: READ_ONLY });
  }
}

function mountDevices(root: NewRoot, { spec, gpuDevices = [] }: TaskLaunch): void {
  root.mount("/dev", inMemory("mode=755"));
  for (const path of [...DEVICES.filter(existsSync), ...gpuDevices]) {
    root.bind({ source: path, target: path, isDirectory: false, flags: MS.NOSUID });
  }
  for (const [target, text] of DEVICE_LINKS) root.link(target, text);
  const options = "newinstance,ptmxmode=0666,mode=620";
  root.mount("/dev/pts", { type: "devpts", flags: MS.NOSUID | MS.NOEXEC, options });
  root.mount("/dev/shm", inMemory(`mode=1777,size=${shmBytesOf(spec)}`));
  root.makeReadOnly("/dev", NO_PRIVILEGES);
}

const inMemory = (options: string) => ({ type: "tmpfs", flags: NO_PRIVILEGES, options });
