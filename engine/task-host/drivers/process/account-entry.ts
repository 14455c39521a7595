import type { Account } from "../../../model/permissions.ts";
import type { TaskLaunch } from "../task-driver.ts";
import {
  elementRequest,
  entryEnvironment,
  mainProgram,
  openEnvironment,
  verifyIds,
} from "./main-program.ts";
import type { SandboxEntry, WarmPlan } from "./sandbox.ts";

/**
 * Runs a job with `here` as its owner's account. The directory is entered, and the job's variables
 * are loaded, only after the ids have been changed and verified.
 */
export function accountEntry(launch: TaskLaunch, account: Account): SandboxEntry {
  const { name, uid, gid, home } = account;
  const isOwn = uid === process.getuid?.();
  // By name, because accounts that share an id can have different groups.
  const become = [`--reuid=${name}`, `--regid=${gid}`, "--init-groups", "--inh-caps=-all"];
  return {
    argv: [
      ...["setpriv", "--pdeathsig=KILL", ...(isOwn ? [] : become)],
      ...mainProgram(launch, launch.spec.here, `${isOwn ? "" : verifyIds(account)}${ENTER}`),
    ],
    fds: [openEnvironment(withUser(launch, account), home)],
    cwd: "/",
    env: entryEnvironment(launch),
    logFile: "",
  };
}

/** The starter runs as the account, too, so root never enters the directory. */
export const accountPlan = (launch: TaskLaunch, account: Account): WarmPlan => ({
  enter: (starter) => accountEntry(starter, account),
  isolation: null,
  element: elementRequest(withUser(launch, account), account.home, launch.spec.here),
});

const withUser = (launch: TaskLaunch, { name }: Account): TaskLaunch => ({
  ...launch,
  env: { USER: name, LOGNAME: name, ...launch.env },
});

/** Unlike a workdir, the directory is never created: that would hide an unmounted file system. */
const ENTER = `
cd "$1" 2>/dev/null || {
  echo "the directory $1 does not exist on this node, or user $(id -u) cannot enter it" >&2; exit 1; }
`;
