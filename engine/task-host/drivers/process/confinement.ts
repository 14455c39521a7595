import { sharedMountRules } from "../allowed-ids.ts";
import { MACHINE } from "../launcher/linux.ts";
import type { Plan } from "../launcher/plan.ts";
import {
  becomeUser,
  type Capability,
  keepCapabilities,
  setFilter,
} from "../launcher/privileges.ts";
import { handleStopSignals } from "../launcher/processes.ts";
import { seccompFilter } from "../seccomp/seccomp-filter.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { runMainProgram } from "./main-program.ts";
import { limitProcesses } from "./process-limits.ts";
import { isRoot } from "./sandbox.ts";

export const SANDBOX_HOME = "/tmp";

let usualFilter: Uint8Array | null = null;

/** Sets the task's filter and drops the capabilities. Root keeps those to switch user, and `more`. */
export function confine(plan: Plan, launch: TaskLaunch, more: readonly Capability[] = []): void {
  const rules = sharedMountRules(launch);
  usualFilter ??= seccompFilter(MACHINE);
  keepCapabilities(plan, isRoot() ? ["SETUID", "SETGID", ...more] : []);
  setFilter(plan, rules.length === 0 ? usualFilter : seccompFilter(MACHINE, rules));
}

/** Unless nl is root, a user namespace has already mapped its user to the task's. */
export function becomeTaskUser(plan: Plan, launch: TaskLaunch): void {
  if (isRoot()) becomeUser(plan, launch);
}

export function runInSandbox(plan: Plan, launch: TaskLaunch): void {
  settleInSandbox(plan, launch);
  runMainProgram(plan, launch, SANDBOX_HOME);
}

/** The last settings of a task or a starter. */
export function settleInSandbox(plan: Plan, launch: TaskLaunch): void {
  // Root's sandboxes have no user namespace, so their processes would be counted together.
  // With a cgroup this limit would come first, and nothing would count the rejected forks.
  if (!isRoot() && launch.cgroup === undefined) limitProcesses(plan, launch.spec.resources.pids);
  handleStopSignals(plan, "default");
}
