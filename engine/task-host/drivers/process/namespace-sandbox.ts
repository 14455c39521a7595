import { err, ok } from "../../../lib/result.ts";
import { WORK_DIRECTORY } from "../../../model/files/artifact-paths.ts";
import { sharedMountRules } from "../allowed-ids.ts";
import type { Plan } from "../launcher/plan.ts";
import { type Capability, kernelHasFilters } from "../launcher/privileges.ts";
import { continueBelowInit, dieWithParent, handleStopSignals } from "../launcher/processes.ts";
import type { Mount, TaskLaunch } from "../task-driver.ts";
import {
  becomeTaskUser,
  confine,
  runInSandbox,
  SANDBOX_HOME,
  settleInSandbox,
} from "./confinement.ts";
import { joinSandbox } from "./join-sandbox.ts";
import { elementRequest } from "./main-program.ts";
import { isWithin } from "./node-files.ts";
import { enterBridgeNetwork, pastaError } from "./pasta.ts";
import { countsProcessesPerSandbox } from "./process-limits.ts";
import { isRoot, type Sandbox, shmBytesOf, tmpBytesOf, type WarmPlan } from "./sandbox.ts";
import { unsupportedOption } from "./unsupported-options.ts";

/** What process 1 of a sandbox becomes: the parent of one task, or a starter. */
export type Role = "task" | "starter";

/**
 * Adds the steps after which the plan continues as process 1 of a sandbox with all its mounts. For
 * a task the bounding set is empty. A starter inherits `starterCapabilities`.
 */
type CreateSandbox = (plan: Plan, launch: TaskLaunch, role: Role) => void;

/** The starter mounts for each element, which switches user and drops these capabilities. */
export const starterCapabilities = (): readonly Capability[] =>
  isRoot()
    ? ["SYS_ADMIN", "SETPCAP", "SETUID", "SETGID", "KILL", "CHOWN"]
    : ["SYS_ADMIN", "SETPCAP"];

/**
 * A sandbox of namespaces. Root creates them as root and drops its privileges inside (ADR-0018);
 * other users need a user namespace.
 */
export function namespaceSandbox(
  { name, programs }: Pick<Sandbox, "name" | "programs">,
  create: CreateSandbox,
): Sandbox {
  const entryOf = (launch: TaskLaunch, role: Role) => (plan: Plan) => {
    dieWithParent(plan, process.pid);
    handleStopSignals(plan, "ignore");
    if (launch.spec.network === "bridge") enterBridgeNetwork(plan, launch);
    create(plan, launch, role);
    if (role === "starter") return settleInSandbox(plan, launch);
    confine(plan, launch);
    continueBelowInit(plan);
    becomeTaskUser(plan, launch);
    runInSandbox(plan, launch);
  };
  return {
    name,
    programs,
    get caveat() {
      return kernelHasFilters() ? "" : "no system call filter, because the kernel lacks seccomp";
    },
    isNamespace: true,
    ownLimits: !isRoot() && countsProcessesPerSandbox() ? ["pids"] : [],
    enter(launch) {
      const error = unsupportedOption(launch) ?? pastaError(launch);
      return error === null ? ok(entryOf(launch, "task")) : err(error);
    },
    warm: (launch) => warmPlan(launch, (starter) => entryOf(starter, "starter")),
    join: (launch, joined) => (plan) => joinSandbox(plan, launch, joined),
  };
}

function warmPlan(launch: TaskLaunch, enter: WarmPlan["enter"]): WarmPlan | null {
  const { attemptId, spec, mounts, uid, gid } = launch;
  const isOwn = ({ source }: Mount): boolean => source.includes(attemptId);
  const work = mounts.find((one) => isOwn(one) && one.target === WORK_DIRECTORY && !one.readOnly);
  // The starter mounts over these, which would hide a mount below them.
  const replaced = ["/tmp", ...(work ? [WORK_DIRECTORY] : [])];
  const hasOwnMounts = mounts.some(
    (one) => one !== work && (isOwn(one) || replaced.some((path) => isWithin(one.target, path))),
  );
  if (hasOwnMounts || !kernelHasFilters()) return null;
  if (spec.network === "bridge" || unsupportedOption(launch) !== null) return null;
  return {
    enter,
    isolation: {
      user: isRoot() ? { uid, gid } : null,
      tmpBytes: tmpBytesOf(spec),
      shmBytes: shmBytesOf(spec),
      hasOwnNetwork: spec.network === "none",
      isBacklog: Boolean(launch.backlog),
      work: work ?? null,
      moreRules: sharedMountRules(launch),
    },
    element: elementRequest(launch, SANDBOX_HOME),
  };
}
