import type { Account } from "../../../model/node/permissions.ts";
import type { Plan } from "../launcher/plan.ts";
import { becomeUser } from "../launcher/privileges.ts";
import { closeLauncherFiles, dieWithParent } from "../launcher/processes.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { elementRequest, runCommand, setUmask } from "./main-program.ts";
import type { SandboxEntry, WarmPlan } from "./sandbox.ts";

/** Runs a job with `here` as its owner's account, with whose rights it enters the directory. */
export function accountEntry(launch: TaskLaunch, account: Account): SandboxEntry {
  const { uid, home } = account;
  const request = elementRequest(withUser(launch, account), home, launch.spec.here);
  const { directory } = request;
  return (plan) => {
    becomeAccount(plan, launch, account);
    setUmask(plan, launch);
    // Unlike a workdir, the directory is never created: that would hide an unmounted file system.
    plan.onFailure(
      `the directory ${directory} does not exist on this node, or user ${uid} cannot enter it`,
    );
    plan.call("chdir", directory);
    runCommand(plan, request);
  };
}

/** The starter runs as the account, too, so root never enters the directory. */
export const accountPlan = (launch: TaskLaunch, account: Account): WarmPlan => ({
  enter: (starter) => (plan) => becomeAccount(plan, starter, account),
  isolation: null,
  element: elementRequest(withUser(launch, account), account.home, launch.spec.here),
});

function becomeAccount(plan: Plan, { groups }: TaskLaunch, account: Account): void {
  closeLauncherFiles(plan);
  if (account.uid !== process.getuid?.()) becomeUser(plan, account, groups ?? [account.gid]);
  dieWithParent(plan, process.pid);
}

const withUser = (launch: TaskLaunch, { name }: Account): TaskLaunch => ({
  ...launch,
  env: { USER: name, LOGNAME: name, ...launch.env },
});
