import { join } from "node:path";
import { err, ok, type Result } from "../../../lib/result.ts";
import { seccompFilter } from "../seccomp/seccomp-filter.ts";
import type { Mount, TaskLaunch } from "../task-driver.ts";
import {
  entryEnvironment,
  FIRST_SANDBOX_FD,
  limitProcesses,
  mainProgram,
  openContent,
  openEnvironment,
  verifyIds,
} from "./main-program.ts";
import { nsenterCommand } from "./nsenter.ts";
import { pastaError, pastaNetwork } from "./pasta.ts";
import {
  becomeUser,
  GIVE_UP,
  isRoot,
  type Sandbox,
  type SandboxEntry,
  SHARED_MEMORY_BYTES,
  SYSTEM_PATH,
  tmpBytesOf,
} from "./sandbox.ts";
import { mergedDirectories, ownSystemFiles, SYSTEM_FILES } from "./system-files.ts";
import { unsupportedOption } from "./unsupported-options.ts";

const FILTER_FD = FIRST_SANDBOX_FD;
const HOME = "/tmp";

/**
 * bubblewrap: namespaces without a daemon, about 12 ms a task. Root makes them as root and gives that
 * up inside (ADR-0018); anybody else needs a user namespace for it.
 */
export function bubblewrapSandbox(hostDirectory: string): Sandbox {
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
      const fault = unsupportedOption(launch) ?? pastaError(launch);
      if (fault !== null) return err(fault);
      const filter = seccompFilter(process.arch);
      return enter(launch, openContent(join(hostDirectory, "seccomp.bpf"), filter));
    },
    join(launch, { pid, hasTerminal }) {
      const filter = seccompFilter(process.arch === "arm64" ? "arm64" : "x64");
      const filterFd = openContent(join(hostDirectory, "seccomp.bpf"), filter);
      const place = nsenterCommand(pid, FILTER_FD + 1);
      return {
        argv: [
          ...["setpriv", "--pdeathsig=KILL", ...place.argv],
          // Else the terminal belongs to a process that the program cannot see, and a shell trips over that.
          ...(hasTerminal && isRoot() ? ["setsid", "--ctty"] : []),
          ...again(launch),
        ],
        fds: [openEnvironment(launch, HOME), filterFd, ...place.fds],
        cwd: "/",
        env: entryEnvironment(launch),
        logFile: "",
      };
    },
  };
}

function enter(launch: TaskLaunch, filter: number): Result<SandboxEntry, string> {
  const network = launch.spec.network === "bridge" ? pastaNetwork(launch) : null;
  return ok({
    argv: [
      ...["setpriv", "--pdeathsig=KILL", ...(network?.argv ?? []), "bwrap"],
      ...(isRoot() ? AS_ROOT : asUser(launch)),
      ...namespaces(launch),
      ...files(launch),
      "--",
      ...(isRoot() ? [...openDirectories(), "setpriv", ...becomeUser(launch), ...GIVE_UP] : []),
      // Processes are counted per user and user namespace: only who has one can be limited so.
      ...mainProgram(
        launch,
        HOME,
        isRoot() ? verifyIds(launch) : limitProcesses(launch.spec.resources.pids),
      ),
    ],
    fds: [openEnvironment(launch, HOME), filter],
    cwd: "/",
    env: entryEnvironment(launch),
    logFile: network?.logFile ?? "",
  });
}

/** Only bubblewrap sets the filter: it finds the place as it is, and is left with the task's own rights. */
const again = (launch: TaskLaunch): readonly string[] => [
  ...["bwrap", ...(isRoot() ? AS_ROOT : asUser(launch)), "--dev-bind", "/", "/"],
  ...["--die-with-parent", "--seccomp", `${FILTER_FD}`, "--"],
  ...(isRoot() ? ["setpriv", ...becomeUser(launch), ...GIVE_UP] : []),
  ...mainProgram(launch, HOME, isRoot() ? verifyIds(launch) : ""),
];

/** What `setpriv` needs to become the task's user. Until then only programs of the machine run. */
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
  ...["--die-with-parent", "--new-session", "--hostname", "job", "--seccomp", `${FILTER_FD}`],
];

function files(launch: TaskLaunch): readonly string[] {
  return [
    ...["--ro-bind", "/usr", "/usr"],
    ...mergedDirectories().flatMap(({ path, link }) =>
      link === null ? ["--ro-bind", path, path] : ["--symlink", link, path],
    ),
    ...["--dir", "/etc", ...SYSTEM_FILES.flatMap((path) => ["--ro-bind-try", path, path])],
    ...ownSystemFiles(launch).flatMap(bind),
    // The kernel's settings belong to root, also where it has no capability left.
    ...["--proc", "/proc", ...(isRoot() ? ["--ro-bind", "/proc/sys", "/proc/sys"] : [])],
    ...[
      "--dev",
      "/dev",
      ...directoryInMemory("/dev/shm", SHARED_MEMORY_BYTES),
      "--remount-ro",
      "/dev",
    ],
    ...directoryInMemory("/tmp", tmpBytesOf(launch.spec)),
    // Those that bubblewrap makes by itself are closed to the task.
    ...parentsOf(launch.mounts).flatMap((path) => ["--dir", path]),
    ...launch.mounts.flatMap(bind),
    ...["--remount-ro", "/"],
  ];
}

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

const directoryInMemory = (path: string, bytes: number): readonly string[] => [
  ...(knowsSizes() ? ["--perms", "1777", "--size", `${bytes}`] : []),
  ...["--tmpfs", path],
];

/** Where bubblewrap cannot, root lets the task's user into these; the job's memory bounds them. */
const openDirectories = (): readonly string[] =>
  knowsSizes() ? [] : ["/bin/sh", "-c", 'chmod 1777 /tmp /dev/shm && exec "$@"', "nl"];

let help: string | null = null;

/** Since version 0.6; systems that are kept for ten years have older ones. */
function knowsSizes(): boolean {
  help ??= Bun.spawnSync(["bwrap", "--help"], { env: { PATH: SYSTEM_PATH } }).stdout.toString();
  return help.includes("--size ") && help.includes("--perms ");
}
