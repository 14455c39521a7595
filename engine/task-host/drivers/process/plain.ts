import { chownSync, lstatSync, mkdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { err, ok, succeeds } from "../../../lib/result.ts";
import type { AttemptId } from "../../../model/ids.ts";
import { taskDirectory } from "../../../model/script-file.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { accountEntry, accountPlan } from "./account-entry.ts";
import {
  elementRequest,
  entryEnvironment,
  mainProgram,
  openEnvironment,
  verifyIds,
} from "./main-program.ts";
import { becomeUser, isRoot, type Sandbox, type SandboxEntry, SYSTEM_PATH } from "./sandbox.ts";
import { isImageUser } from "./unsupported-options.ts";

/**
 * No sandbox: a process group in a task directory, only if the configuration allows it. If nl runs
 * as root, the task runs as `nobody` unless the node allows root.
 */
export function plainSandbox(mayBeRoot: () => boolean = () => false): Sandbox {
  const isGivenUp = (): boolean => isRoot() && !mayBeRoot();
  const homeOf = (launch: TaskLaunch): string =>
    isGivenUp() ? taskDirectory(launch.attemptId) : join(launch.directory, "work");
  const entryOf = (launch: TaskLaunch): SandboxEntry => ({
    argv: [
      ...["setpriv", "--pdeathsig=KILL", ...(isGivenUp() ? becomeUser(launch) : [])],
      ...mainProgram(launch, homeOf(launch), isGivenUp() ? verifyIds(launch) : ""),
    ],
    fds: [openEnvironment(launch, homeOf(launch))],
    cwd: "/",
    env: entryEnvironment(launch),
    logFile: "",
  });
  const makeHome = (launch: TaskLaunch): void => {
    const isNobody = isGivenUp();
    const home = homeOf(launch);
    // In /tmp, the start fails if the name already exists.
    mkdirSync(home, { recursive: !isNobody, mode: 0o700 });
    if (isNobody) chownSync(home, launch.uid, launch.gid);
  };
  return {
    name: "plain",
    get caveat() {
      const user = isGivenUp() ? "nobody" : "nl's own user, with its files";
      return `no isolation: tasks run as ${user} and with this machine's network`;
    },
    isNamespace: false,
    ownLimits: [],
    programs: ["setpriv"],
    enter(launch) {
      if (launch.account !== undefined) return ok(accountEntry(launch, launch.account));
      const error = plainError(launch);
      if (error !== null) return err(`${error}: use --driver process or docker`);
      makeHome(launch);
      return ok(entryOf(launch));
    },
    warm(launch) {
      if (launch.account !== undefined) return accountPlan(launch, launch.account);
      if (plainError(launch) !== null) return null;
      return {
        enter: entryOf,
        isolation: null,
        element: elementRequest(launch, homeOf(launch)),
        identity: isGivenUp() ? "task user" : "own user",
        prepare: () => makeHome(launch),
      };
    },
    join: (launch) =>
      launch.account === undefined ? entryOf(launch) : accountEntry(launch, launch.account),
    remove: removeDirectory,
  };
}

/** Describes an option that needs a sandbox. The caller appends the remedy. */
function plainError({ spec, mounts, uid }: TaskLaunch): string | null {
  if (mounts.length > 0)
    return "a job without a sandbox cannot mount directories, files or secrets";
  if (spec.network === "bridge") return "a job without a sandbox always uses the host network";
  if (spec.tmpBytes > 0) return "a job without a sandbox has no private /tmp";
  if (spec.shmBytes > 0) return "a job without a sandbox has no private /dev/shm";
  if (spec.devices.length > 0) return "devices are available only in containers";
  if (isRoot() && uid === 0) return "a job without a sandbox cannot run as root";
  if (isImageUser(spec.user)) return "a job without a sandbox needs a numeric user ID";
  return !isRoot() && spec.user !== "" ? "a job without a sandbox runs as nl's own user" : null;
}

/** Runs as the directory's owner, because a link in it could redirect root anywhere. */
async function removeDirectory(attemptId: AttemptId): Promise<void> {
  const directory = taskDirectory(attemptId);
  const found = lstatSync(directory, { throwIfNoEntry: false });
  // Saves two programs in the common case, an empty directory. It follows no link.
  if (found === undefined || succeeds(() => rmdirSync(directory))) return;
  const become = becomeUser({ uid: found.uid, gid: found.gid });
  const env = { PATH: SYSTEM_PATH };
  await Bun.spawn(["setpriv", ...become, "rm", "-rf", "--", directory], { cwd: "/", env }).exited;
}
