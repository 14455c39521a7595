import { readFileSync } from "node:fs";
import { unreachable } from "../../../lib/assert.ts";
import { openContent } from "../../libc.ts";
import { LAUNCHER_PATH } from "../launcher/launcher-files.ts";
import { AT_FDCWD, CLONE, ERRNO, MS } from "../launcher/linux.ts";
import { PLAN_FD, type Plan } from "../launcher/plan.ts";
import { type Capability, emptyBoundingSet } from "../launcher/privileges.ts";
import { closeLauncherFiles, variablesOf } from "../launcher/processes.ts";
import { INIT_MEMORY_FILES, type Mount, type TaskLaunch } from "../task-driver.ts";
import { entryEnvironment } from "./main-program.ts";
import { namespaceSandbox, type Role, starterCapabilities } from "./namespace-sandbox.ts";
import { isRoot, type Sandbox, shmBytesOf, tmpBytesOf } from "./sandbox.ts";
import { type SystemEntry, systemLayout } from "./system-layout.ts";
import { findProgram, SYSTEM_PATH } from "./system-path.ts";

/**
 * For machines that let only bubblewrap create namespaces, through AppArmor or the set-uid bit. It
 * creates them and the mounts, and runs the launcher inside for the rest of the plan.
 */
export function bubblewrapSandbox(): Sandbox {
  return namespaceSandbox({ name: "bubblewrap", programs: ["bwrap"] }, (plan, launch, role) => {
    const system = systemLayout(launch);
    if (isRoot()) stopLaterMounts(plan, system, launch);
    const mounts = files(plan, { launch, system }, role);
    const flags = [...namespaces(launch), ...capabilities(role), ...mounts];
    const argv = ["bwrap", ...flags, "--", LAUNCHER_PATH, 0];
    const path = findProgram("bwrap") ?? "/usr/bin/bwrap";
    plan.launcherCopy = "with a path";
    plan.onFailure(`cannot run ${path}`);
    // The launcher inside starts after these two steps.
    plan.call("lseek", PLAN_FD, plan.steps.length + 2);
    plan.call("execve", path, argv, variablesOf(entryEnvironment(launch)));
    closeLauncherFiles(plan);
    if (!isRoot() || role === "starter") return;
    if (!knowsSizes()) openDirectories(plan, launch);
    emptyBoundingSet(plan);
  });
}

const namespaces = ({ spec, uid, gid }: TaskLaunch): readonly string[] => [
  ...(isRoot() ? [] : ["--unshare-user", "--uid", `${uid}`, "--gid", `${gid}`]),
  ...["--unshare-pid", "--unshare-ipc", "--unshare-uts", "--unshare-cgroup-try"],
  ...(spec.network === "none" ? ["--unshare-net"] : []),
  // With its own process 1, bubblewrap would end the sandbox as soon as the command exits.
  ...["--as-pid-1", "--die-with-parent", "--new-session", "--hostname", "job"],
];

function capabilities(role: Role): readonly string[] {
  const toSwitchUser: readonly Capability[] = isRoot() ? ["SETUID", "SETGID", "SETPCAP"] : [];
  const kept = role === "starter" ? starterCapabilities() : toSwitchUser;
  return ["--cap-drop", "ALL", ...kept.flatMap((name) => ["--cap-add", `CAP_${name}`])];
}

/**
 * bubblewrap lets the host's later mounts into a read-only directory, without that restriction. So
 * it starts in a namespace in which those directories receive none, if root may create one.
 */
function stopLaterMounts(plan: Plan, system: readonly SystemEntry[], { mounts }: TaskLaunch): void {
  const sources = [
    ...system.flatMap((entry) => (entry.kind === "bind" && entry.isDirectory ? entry.source : [])),
    ...mounts.flatMap(({ source, readOnly }) => (readOnly ? source : [])),
  ];
  plan.onFailure("cannot keep later mounts out of the sandbox");
  plan.unless([ERRNO.EPERM, ERRNO.EACCES], ["unshare", CLONE.NEWNS], () =>
    plan.unless([ERRNO.EPERM, ERRNO.EACCES], ["mount", 0, "/", 0, MS.REC | MS.SLAVE], () => {
      for (const source of sources) {
        plan.call("mount", source, source, 0, MS.BIND | MS.REC);
        plan.call("mount", 0, source, 0, MS.REC | MS.PRIVATE);
      }
    }),
  );
}

type Layout = { readonly launch: TaskLaunch; readonly system: readonly SystemEntry[] };

function files(plan: Plan, { launch, system }: Layout, role: Role): readonly string[] {
  // Unless nl is root, process 1 has the task's user. A starter protects its memory itself.
  const hidden = isRoot() || role === "starter" ? [] : INIT_MEMORY_FILES;
  return [
    ...parentDirectories(system),
    ...system.flatMap((entry) => systemFlags(plan, entry)),
    // Root owns the kernel settings and could write them even without capabilities.
    ...["--proc", "/proc", ...(isRoot() ? ["--ro-bind", "/proc/sys", "/proc/sys"] : [])],
    ...hidden.flatMap((path) => ["--ro-bind", "/dev/null", path]),
    ...["--dev", "/dev"],
    ...(launch.gpuDevices ?? []).flatMap((path) => ["--dev-bind", path, path]),
    ...directoryInMemory("/dev/shm", shmBytesOf(launch.spec)),
    ...["--remount-ro", "/dev"],
    ...directoryInMemory("/tmp", tmpBytesOf(launch.spec)),
    ...parentDirectories(launch.mounts),
    ...launch.mounts.flatMap(bind),
    ...["--remount-ro", "/"],
  ];
}

/** Those that bubblewrap creates implicitly are inaccessible to the task. Outermost first. */
function parentDirectories(entries: readonly { readonly target: string }[]): readonly string[] {
  const parents = entries.flatMap(({ target }) => {
    const names = target.split("/").slice(1, -1);
    return names.map((_, index) => `/${names.slice(0, index + 1).join("/")}`);
  });
  return [...new Set(parents)].flatMap((path) => ["--dir", path]);
}

function systemFlags(plan: Plan, entry: SystemEntry): readonly string[] {
  // The default mode allows writing, which only the read-only root then prevents.
  const file = (content: Uint8Array | string): readonly string[] => [
    ...(knowsSizes() ? ["--perms", "0644"] : []),
    ...["--file", `${plan.pass(openContent(content))}`, entry.target],
  ];
  switch (entry.kind) {
    case "bind":
      return bind({ ...entry, readOnly: true });
    case "link":
      return ["--symlink", entry.source, entry.target];
    case "copy":
      return file(readFileSync(entry.source));
    case "text":
      return file(entry.text);
    case "empty directory":
      return ["--tmpfs", entry.target, "--remount-ro", entry.target];
    default:
      return unreachable(entry);
  }
}

const bind = ({ source, target, readOnly }: Mount): readonly string[] => [
  ...[readOnly ? "--ro-bind" : "--bind", source, target],
];

const directoryInMemory = (path: string, bytes: number): readonly string[] => [
  ...(knowsSizes() ? ["--perms", "1777", "--size", `${bytes}`] : []),
  ...["--tmpfs", path],
];

/** If bubblewrap cannot, root opens these to the task's user. The memory limit bounds them. */
function openDirectories(plan: Plan, { mounts }: TaskLaunch): void {
  for (const path of ["/tmp", "/dev/shm"]) {
    if (mounts.some(({ target }) => target === path)) continue;
    plan.onFailure(`cannot make ${path} writable`);
    plan.call("fchmodat", AT_FDCWD, path, 0o1777);
  }
}

let help: string | null = null;

/** Supported since version 0.6. Long-term support distributions ship older versions. */
function knowsSizes(): boolean {
  help ??= Bun.spawnSync(["bwrap", "--help"], { env: { PATH: SYSTEM_PATH } }).stdout.toString();
  return help.includes("--size ") && help.includes("--perms ");
}
