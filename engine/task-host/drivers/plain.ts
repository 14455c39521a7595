import { chownSync, lstatSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import type { AttemptId } from "../../lib/ids.ts";
import { err, ok } from "../../lib/result.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { entryEnvironment, mainProgram, openEnvironment, verifyIds } from "./main-program.ts";
import { isImageUser } from "./place-faults.ts";
import { becomeUser, isRoot, type Sandbox, type SandboxEntry, SYSTEM_PATH } from "./sandbox.ts";

/**
 * No sandbox: a process group in a folder of the task, only where configuration allows it. Where
 * nl is root the task is nobody, unless this node says that it may be root.
 */
export function plainSandbox(mayBeRoot: () => boolean = () => false): Sandbox {
  const isGivenUp = (): boolean => isRoot() && !mayBeRoot();
  const homeOf = (launch: TaskLaunch): string =>
    isGivenUp() ? folderOf(launch.attemptId) : join(launch.folder, "work");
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
      const fault = plainFault(launch);
      if (fault !== null) return err(`${fault}: --driver process, or docker`);
      const isNobody = isGivenUp();
      const home = homeOf(launch);
      mkdirSync(home, { recursive: !isNobody, mode: 0o700 });
      if (isNobody) chownSync(home, launch.uid, launch.gid);
      return ok(entryOf(launch));
    },
    join: entryOf,
    remove: removeFolder,
  };
}

/** What needs a sandbox, in words that go before the way out. */
function plainFault({ spec, mounts, uid }: TaskLaunch): string | null {
  if (mounts.length > 0)
    return "a job without a sandbox finds no mounted folders, files or secrets";
  if (spec.network === "bridge") return "a job without a sandbox has the network of its machine";
  if (spec.tmpBytes > 0) return "a job without a sandbox has no /tmp of its own";
  if (spec.devices.length > 0 || spec.gpus !== "") return "devices are given to containers only";
  if (isRoot() && uid === 0) return "a job without a sandbox does not run as root";
  if (isImageUser(spec.user)) return "a job without a sandbox takes its user as a number";
  return !isRoot() && spec.user !== "" ? "a job without a sandbox runs as nl's own user" : null;
}

/** Outside of nl's folders, which nobody may enter. A name that is taken already fails the start. */
const folderOf = (attemptId: AttemptId): string => `/tmp/nl-task-${attemptId}`;

/** By the user whose it is: in such a folder a link could lead root to anywhere. */
async function removeFolder(attemptId: AttemptId): Promise<void> {
  const folder = folderOf(attemptId);
  const found = lstatSync(folder, { throwIfNoEntry: false });
  if (found === undefined) return;
  const become = becomeUser({ uid: found.uid, gid: found.gid });
  const env = { PATH: SYSTEM_PATH };
  await Bun.spawn(["setpriv", ...become, "rm", "-rf", "--", folder], { cwd: "/", env }).exited;
}
