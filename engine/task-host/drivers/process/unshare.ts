import { basename, join } from "node:path";
import { err, ok } from "../../../lib/result.ts";
import type { Mount, TaskLaunch } from "../task-driver.ts";
import {
  entryEnvironment,
  FIRST_SANDBOX_FD,
  limitProcesses,
  mainProgram,
  openEnvironment,
  quoted,
  verifyIds,
} from "./main-program.ts";
import { nodeFiles } from "./node-files.ts";
import { nsenterCommand } from "./nsenter.ts";
import { pastaError, pastaNetwork } from "./pasta.ts";
import { GIVE_UP, isRoot, type Sandbox, shmBytesOf, tmpBytesOf } from "./sandbox.ts";
import { INIT_SCRIPT } from "./sandbox-init.ts";
import { writeSystemFiles } from "./system-files.ts";
import { unsupportedOption } from "./unsupported-options.ts";

const HOME = "/tmp";

/**
 * Namespaces using only util-linux, for machines without bubblewrap: a read-only root and no
 * capabilities, but no system call filter.
 */
export function unshareSandbox(): Sandbox {
  return {
    name: "unshare",
    caveat: "no system call filter, unlike bubblewrap",
    isNamespace: true,
    ownLimits: isRoot() ? [] : ["pids"],
    programs: ["unshare", "setpriv", "mount", "chroot"],
    enter(launch) {
      const error = unsupportedOption(launch) ?? pastaError(launch);
      if (error !== null) return err(error);
      const network = launch.spec.network === "bridge" ? pastaNetwork(launch) : null;
      return ok({
        argv: ["setpriv", "--pdeathsig=KILL", ...(network?.argv ?? []), ...unshareArgv(launch)],
        fds: [openEnvironment(launch, HOME)],
        cwd: "/",
        env: entryEnvironment(launch),
        logFile: network?.logFile ?? "",
      });
    },
    join(launch, { pid }) {
      const enterCommand = nsenterCommand(pid, FIRST_SANDBOX_FD);
      return {
        argv: ["setpriv", "--pdeathsig=KILL", ...asTask(launch, enterCommand.argv)],
        fds: [openEnvironment(launch, HOME), ...enterCommand.fds],
        cwd: "/",
        env: entryEnvironment(launch),
        logFile: "",
      };
    },
  };
}

function unshareArgv(launch: TaskLaunch): readonly string[] {
  const { uid, gid, spec } = launch;
  const asUser = ["--user", `--map-user=${uid}`, `--map-group=${gid}`, "--keep-caps"];
  return [
    ...["unshare", ...(isRoot() ? [] : asUser), ...(spec.network === "none" ? ["--net"] : [])],
    ...["--mount", "--pid", "--ipc", "--uts", "--cgroup", "--fork", "--kill-child=KILL"],
    ...[
      "/bin/sh",
      "-c",
      setup(launch),
      "nl",
      ...(isRoot() ? leaveRoot(launch) : [...leave(launch), ...GIVE_UP]),
    ],
    // Processes are counted per user and user namespace, so this limit needs a user namespace.
    ...mainProgram(
      launch,
      HOME,
      isRoot() ? verifyIds(launch) : limitProcesses(spec.resources.pids),
    ),
  ];
}

/** As when the task starts, no program that the job could have supplied runs as root. */
function asTask(
  launch: TaskLaunch,
  [nsenter = "", ...enterCommand]: readonly string[],
): readonly string[] {
  const main = mainProgram(launch, HOME, isRoot() ? verifyIds(launch) : "");
  if (!isRoot()) return [nsenter, ...enterCommand, "setpriv", ...GIVE_UP, ...main];
  const withoutWayUp = ["--no-new-privs", "--inh-caps=-all", "--ambient-caps=-all"];
  const user = [`--setuid=${launch.uid}`, `--setgid=${launch.gid}`];
  return ["setpriv", ...withoutWayUp, nsenter, ...user, ...enterCommand, ...main];
}

const leave = (launch: TaskLaunch): readonly string[] => ["chroot", rootOf(launch), "setpriv"];

/** `chroot` also switches user, so no program that the job could have supplied runs as root. */
const leaveRoot = (launch: TaskLaunch): readonly string[] => [
  ...["setpriv", "--inh-caps=-all,+sys_chroot,+setuid,+setgid"],
  // Two steps: in a single one, the kernel would reject one change because of the other.
  ...["setpriv", "--no-new-privs", "--bounding-set=-all"],
  ...["chroot", `--userspec=+${launch.uid}:+${launch.gid}`, "--groups="],
  ...[rootOf(launch), "setpriv", "--inh-caps=-all"],
];

/** Not below any directory that a job can mount, so that it hides none of them. */
const rootOf = ({ directory }: TaskLaunch): string => join(directory, "root");

/**
 * Runs as the first process of the new namespaces. Until the root is ready, stderr carries setup
 * errors; after that it belongs to the command alone.
 */
const setup = (launch: TaskLaunch): string => `
set -e
root=${quoted(rootOf(launch))}
mkdir -p "$root"
mount -t tmpfs -o nosuid,nodev,size=1m,mode=755 nl "$root"
cd "$root"
mkdir usr proc dev tmp etc
place() {
  if [ -d "$1" ]; then [ -d ".$2" ] || mkdir -p ".$2"
  else [ -d ".\${2%/*}" ] || mkdir -p ".\${2%/*}"; [ -e ".$2" ] || : >".$2"; fi
  mount -o "rbind,$3,nosuid,nodev" "$1" ".$2"
}
place /usr /usr ro
for directory in /bin /sbin /lib /lib32 /lib64; do
  if [ -L $directory ]; then ln -s "$(readlink $directory)" .$directory
  elif [ -d $directory ]; then place $directory $directory ro; fi
done
${nodeFileCommands(launch).join("\n")}
cp ${writeSystemFiles(launch).map(quoted).join(" ")} etc
for name in null zero full random urandom ${(launch.gpuDevices ?? []).map((path) => basename(path)).join(" ")}; do
  : > dev/$name; mount --bind /dev/$name dev/$name
done
ln -s /proc/self/fd dev/fd
ln -s /proc/self/fd/0 dev/stdin
ln -s /proc/self/fd/1 dev/stdout
ln -s /proc/self/fd/2 dev/stderr
mkdir dev/shm
mount -t tmpfs -o nosuid,nodev,size=${shmBytesOf(launch.spec)},mode=1777 shm dev/shm
mount -t proc -o nosuid,nodev,noexec proc proc
for name in sys sysrq-trigger irq bus; do
  if [ -e proc/$name ]; then mount --bind proc/$name proc/$name
    mount -o remount,bind,ro,nosuid,nodev,noexec proc/$name; fi
done
mount -t tmpfs -o nosuid,nodev,size=${tmpBytesOf(launch.spec)},mode=1777 tmp tmp
${launch.mounts.map(placed).join("\n")}
hostname job 2>/dev/null || true
${launch.spec.network === "none" ? LOOPBACK : ""}
mount -o remount,bind,ro,nosuid,nodev "$root"
set +e
${INIT_SCRIPT}`;

/** Uses whichever tool is installed. Without either, `localhost` resolves but is unreachable. */
const LOOPBACK = "ip link set lo up 2>/dev/null || ifconfig lo up 2>/dev/null || true";

const placed = ({ source, target, readOnly }: Mount): string =>
  `place ${quoted(source)} ${quoted(target)} ${readOnly ? "ro" : "rw"}`;

function nodeFileCommands(launch: TaskLaunch): readonly string[] {
  const { mounts, links } = nodeFiles(launch);
  // In a user namespace, a bind mount must keep the flags of its source.
  const options = (target: string): string => (target.startsWith("/sys/") ? "ro,noexec" : "ro");
  return [
    ...mounts.map(
      ({ source, target }) => `place ${quoted(source)} ${quoted(target)} ${options(target)}`,
    ),
    ...links.map(({ source, target }) => `ln -s ${quoted(source)} ${quoted(`.${target}`)}`),
  ];
}
