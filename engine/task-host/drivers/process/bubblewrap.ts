import { err, ok } from "../../../lib/result.ts";
import { WORK_DIRECTORY } from "../../../model/artifact-paths.ts";
import { openContent } from "../../libc.ts";
import { sharedMountRules } from "../allowed-ids.ts";
import { seccompFilter } from "../seccomp/seccomp-filter.ts";
import { INIT_MEMORY_FILES, type Mount, type TaskLaunch } from "../task-driver.ts";
import {
  elementRequest,
  entryEnvironment,
  FIRST_SANDBOX_FD,
  limitProcesses,
  mainProgram,
  openEnvironment,
  verifyIds,
} from "./main-program.ts";
import { copyOf, isWithin, nodeFiles } from "./node-files.ts";
import { nsenterCommand } from "./nsenter.ts";
import { pastaError, pastaNetwork } from "./pasta.ts";
import {
  becomeUser,
  GIVE_UP,
  isRoot,
  type Sandbox,
  type SandboxEntry,
  SYSTEM_PATH,
  shmBytesOf,
  tmpBytesOf,
  type WarmPlan,
} from "./sandbox.ts";
import { INIT_SCRIPT } from "./sandbox-init.ts";
import { mergedDirectories, ownSystemFiles } from "./system-files.ts";
import { unsupportedOption } from "./unsupported-options.ts";

const FILTER_FD = FIRST_SANDBOX_FD;
const HOME = "/tmp";

/**
 * bubblewrap provides namespaces without a daemon, in about 12 ms per task. Root creates them as
 * root and drops its privileges inside (ADR-0018); other users need a user namespace.
 */
export function bubblewrapSandbox(): Sandbox {
  const machine = process.arch === "arm64" ? "arm64" : "x64";
  const usualFilter = seccompFilter(machine);
  const filter = (launch: TaskLaunch): Uint8Array => {
    const rules = sharedMountRules(launch);
    return rules.length === 0 ? usualFilter : seccompFilter(machine, rules);
  };
  return {
    name: "bubblewrap",
    caveat: "",
    isNamespace: true,
    ownLimits: isRoot() ? [] : ["pids"],
    programs: ["bwrap", "setpriv"],
    enter(launch) {
      if (process.arch !== "x64" && process.arch !== "arm64") {
        return err(`there is no seccomp filter for ${process.arch}: use Docker here`);
      }
      const error = unsupportedOption(launch) ?? pastaError(launch);
      if (error !== null) return err(error);
      return ok(enter(launch, asTask(launch, filter(launch))));
    },
    warm: warmPlan,
    join(launch, { pid, hasTerminal }) {
      const filterFd = openContent(filter(launch));
      const enterCommand = nsenterCommand(pid, FILTER_FD + 1);
      return {
        argv: [
          ...["setpriv", "--pdeathsig=KILL", ...enterCommand.argv],
          // Otherwise the terminal belongs to a process invisible to the command, which breaks
          // shells.
          ...(hasTerminal && isRoot() ? ["setsid", "--ctty"] : []),
          ...again(launch),
        ],
        fds: [openEnvironment(launch, HOME), filterFd, ...enterCommand.fds],
        cwd: "/",
        env: entryEnvironment(launch),
        logFile: "",
      };
    },
  };
}

/** What distinguishes a task from a starter. */
type Role = {
  /** The files that `flags` refer to. */
  readonly contents: readonly Uint8Array[];
  readonly flags: readonly string[];
  /** The programs before `mainProgram`, and its first step. */
  readonly programs: readonly string[];
  readonly firstStep: string;
};

const asTask = (launch: TaskLaunch, filter: Uint8Array): Role => ({
  contents: [filter],
  flags: [
    ...["--seccomp", `${FILTER_FD}`],
    // Unless nl is root, process 1 has the task's user.
    ...(isRoot() ? [] : INIT_MEMORY_FILES.flatMap((path) => ["--ro-bind", "/dev/null", path])),
  ],
  programs: [
    ...["/bin/sh", "-c", INIT_SCRIPT, "nl"],
    ...(isRoot() ? [...openDirectories(), "setpriv", ...becomeUser(launch), ...GIVE_UP] : []),
  ],
  // Processes are counted per user and user namespace, so this limit needs a user namespace.
  firstStep: isRoot() ? verifyIds(launch) : limitProcesses(launch.spec.resources.pids),
});

/** The starter switches user, drops these capabilities and sets the filter for each element. */
const asStarter = (launch: TaskLaunch): Role => ({
  contents: [],
  flags: [
    ...["--cap-add", "CAP_SYS_ADMIN", "--cap-add", "CAP_SETPCAP"],
    ...(isRoot() ? ["--cap-add", "CAP_KILL"] : []),
  ],
  programs: [],
  firstStep: isRoot() ? "" : limitProcesses(launch.spec.resources.pids),
});

function warmPlan(launch: TaskLaunch): WarmPlan | null {
  const { attemptId, spec, mounts, uid, gid } = launch;
  const isOwn = ({ source }: Mount): boolean => source.includes(attemptId);
  const work = mounts.find((one) => isOwn(one) && one.target === WORK_DIRECTORY && !one.readOnly);
  // The starter mounts over these, which would hide a mount below them.
  const replaced = ["/tmp", ...(work ? [WORK_DIRECTORY] : [])];
  const hasOwnMounts = mounts.some(
    (one) => one !== work && (isOwn(one) || replaced.some((path) => isWithin(one.target, path))),
  );
  if (hasOwnMounts || spec.network === "bridge" || unsupportedOption(launch) !== null) return null;
  return {
    enter: (starter) => enter(starter, asStarter(starter)),
    isolation: {
      user: isRoot() ? { uid, gid } : null,
      tmpBytes: tmpBytesOf(spec),
      shmBytes: shmBytesOf(spec),
      hasOwnNetwork: spec.network === "none",
      work: work ?? null,
      moreRules: sharedMountRules(launch),
    },
    element: elementRequest(launch, HOME),
  };
}

function enter(launch: TaskLaunch, role: Role): SandboxEntry {
  const network = launch.spec.network === "bridge" ? pastaNetwork(launch) : null;
  const system = systemFiles(launch, FIRST_SANDBOX_FD + role.contents.length);
  return {
    argv: [
      // bubblewrap itself dies with its parent, but the programs before it would not.
      ...(network === null ? [] : ["setpriv", "--pdeathsig=KILL", ...network.argv]),
      "bwrap",
      ...(isRoot() ? AS_ROOT : asUser(launch)),
      ...namespaces(launch),
      ...files(launch, system.flags),
      ...role.flags,
      "--",
      ...(canRestoreSignals() ? RESTORE_SIGNALS : []),
      ...role.programs,
      ...mainProgram(launch, HOME, role.firstStep),
    ],
    fds: [
      openEnvironment(launch, HOME),
      ...[...role.contents, ...system.contents].map(openContent),
    ],
    cwd: "/",
    env: entryEnvironment(launch),
    logFile: network?.logFile ?? "",
    ignoresStopSignals: canRestoreSignals(),
  };
}

/**
 * Only bubblewrap can set the filter. It reuses the existing sandbox, with the task's privileges.
 */
const again = (launch: TaskLaunch): readonly string[] => [
  ...["bwrap", ...(isRoot() ? AS_ROOT : asUser(launch)), "--dev-bind", "/", "/"],
  ...["--die-with-parent", "--seccomp", `${FILTER_FD}`, "--"],
  ...(isRoot() ? ["setpriv", ...becomeUser(launch), ...GIVE_UP] : []),
  ...mainProgram(launch, HOME, isRoot() ? verifyIds(launch) : ""),
];

/** The capabilities that `setpriv` needs to switch user. Only host programs run before that. */
const AS_ROOT = [
  ...["--cap-drop", "ALL", "--cap-add", "CAP_SETUID", "--cap-add", "CAP_SETGID"],
  ...["--cap-add", "CAP_SETPCAP"],
];

const asUser = ({ uid, gid }: TaskLaunch): readonly string[] => [
  ...["--unshare-user", "--uid", `${uid}`, "--gid", `${gid}`, "--cap-drop", "ALL"],
];

const namespaces = ({ spec }: TaskLaunch): readonly string[] => [
  ...["--unshare-pid", "--unshare-ipc", "--unshare-uts", "--unshare-cgroup-try"],
  ...(spec.network === "none" ? ["--unshare-net"] : []),
  // With its own process 1, bubblewrap would end the sandbox as soon as the command exits.
  ...["--as-pid-1", "--die-with-parent", "--new-session", "--hostname", "job"],
];

function files(launch: TaskLaunch, systemFlags: readonly string[]): readonly string[] {
  return [
    ...["--ro-bind", "/usr", "/usr"],
    ...mergedDirectories().flatMap(({ path, link }) =>
      link === null ? ["--ro-bind", path, path] : ["--symlink", link, path],
    ),
    ...systemFlags,
    // Root owns the kernel settings and could write them even without capabilities.
    ...["--proc", "/proc", ...(isRoot() ? ["--ro-bind", "/proc/sys", "/proc/sys"] : [])],
    ...[
      "--dev",
      "/dev",
      ...(launch.gpuDevices ?? []).flatMap((path) => ["--dev-bind", path, path]),
      ...directoryInMemory("/dev/shm", shmBytesOf(launch.spec)),
      "--remount-ro",
      "/dev",
    ],
    ...directoryInMemory("/tmp", tmpBytesOf(launch.spec)),
    ...withParents(launch.mounts),
    ...["--remount-ro", "/"],
  ];
}

/** Parent directories that bubblewrap creates implicitly are inaccessible to the task. */
const withParents = (mounts: readonly Mount[]): readonly string[] => [
  ...parentsOf(mounts).flatMap((path) => ["--dir", path]),
  ...mounts.flatMap(bind),
];

const bind = ({ source, target, readOnly }: Mount): readonly string[] => [
  ...[readOnly ? "--ro-bind" : "--bind", source, target],
];

/** Outermost first. */
function parentsOf(mounts: readonly Mount[]): readonly string[] {
  const parents = mounts.flatMap(({ target }) => {
    const names = target.split("/").slice(1, -1);
    return names.map((_, index) => `/${names.slice(0, index + 1).join("/")}`);
  });
  return [...new Set(parents)];
}

/**
 * The sandbox's /etc and /sys. Small files are copied from open files, because bubblewrap reads the
 * whole mount table again after each mount.
 */
function systemFiles(launch: TaskLaunch, firstFd: number) {
  const { mounts, links } = nodeFiles(launch);
  const copies = new Map<string, string | Uint8Array>();
  for (const mount of mounts) {
    const content = copyOf(mount, launch);
    if (content !== null) copies.set(mount.target, content);
  }
  const bound = mounts.filter(({ target }) => !copies.has(target));
  for (const [name, text] of Object.entries(ownSystemFiles(launch))) {
    copies.set(`/etc/${name}`, text);
  }
  const flags = [
    ...["/etc", ...parentsOf(mounts)].flatMap((path) => ["--dir", path]),
    ...bound.flatMap(bind),
    ...links.flatMap(({ source, target }) => ["--symlink", source, target]),
    ...[...copies.keys()].flatMap((path, at) => [...readable(), "--file", `${firstFd + at}`, path]),
  ];
  return { flags, contents: [...copies.values()] };
}

/** The default mode allows writing, which only the read-only root then prevents. */
const readable = (): readonly string[] => (knowsSizes() ? ["--perms", "0644"] : []);

const directoryInMemory = (path: string, bytes: number): readonly string[] => [
  ...(knowsSizes() ? ["--perms", "1777", "--size", `${bytes}`] : []),
  ...["--tmpfs", path],
];

/**
 * If bubblewrap cannot, root opens these to the task's user. The job's memory limit bounds them.
 */
const openDirectories = (): readonly string[] =>
  knowsSizes() ? [] : ["/bin/sh", "-c", 'chmod 1777 /tmp /dev/shm && exec "$@"', "nl"];

/**
 * A shutdown may signal every process, and the sandbox dies with bubblewrap. So bubblewrap ignores
 * these signals, and this restores them for the task, which a shell cannot do.
 */
const RESTORE_SIGNALS = ["/usr/bin/env", "--default-signal=TERM,HUP"];

let hasDefaultSignal: boolean | null = null;

/** Supported since coreutils 8.31, and not by BusyBox. */
function canRestoreSignals(): boolean {
  hasDefaultSignal ??= Bun.spawnSync(["/bin/sh", "-c", `${RESTORE_SIGNALS.join(" ")} true`], {
    env: { PATH: SYSTEM_PATH },
  }).success;
  return hasDefaultSignal;
}

let help: string | null = null;

/** Supported since version 0.6. Long-term support distributions ship older versions. */
function knowsSizes(): boolean {
  help ??= Bun.spawnSync(["bwrap", "--help"], { env: { PATH: SYSTEM_PATH } }).stdout.toString();
  return help.includes("--size ") && help.includes("--perms ");
}
