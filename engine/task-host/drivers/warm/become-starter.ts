import { createRuleset, ownRights, PATH_FD, RULESET_FD } from "../launcher/landlock.ts";
import { CLONE, MACHINE, MS, O, PR, SIG } from "../launcher/linux.ts";
import { NO_PRIVILEGES } from "../launcher/new-root.ts";
import { type Plan, STATUS_FD, type Value } from "../launcher/plan.ts";
import {
  becomeUserInSharedMemory,
  emptyBoundingSet,
  keepCapabilities,
  setFilter,
} from "../launcher/privileges.ts";
import { SIGNAL_SET_BYTES } from "../launcher/processes.ts";
import { setUmask } from "../process/main-program.ts";
import type { Isolation, WarmPlan } from "../process/sandbox.ts";
import { seccompFilter } from "../seccomp/seccomp-filter.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { starterRules } from "./starter-rules.ts";

export const STARTER_NAME = "nl-starter";

const [STDOUT_FD, STDERR_FD] = [1, 2];
const [F_SETFL, F_DUPFD_CLOEXEC] = [4, 1030];
const [SIG_BLOCK, SIG_UNBLOCK] = [0, 1];
const CHILD_SIGNAL = [1 << (SIG.CHLD - 1)];

/** Closed connections keep their ports for a minute. */
const TRAFFIC = "/proc/net/dev";
/** The jobs of a backlog are in the starter's session. */
const SESSION_PRIORITY = "/proc/self/autogroup";
/** For an ordinary user, the elements own these and can change their modes. */
const TERMINALS = ["/dev/pts", "/dev/pts/ptmx"];

/**
 * Ends a plan that has entered its sandbox: the launcher becomes `sandbox-starter.h`. The steps
 * after `starter` are those of each element's process, before it executes its command.
 */
export function becomeStarter(plan: Plan, launch: TaskLaunch, warm: WarmPlan): void {
  const [key = 0n] = crypto.getRandomValues(new BigUint64Array(1));
  plan.onFailure("cannot set up the starter");
  setUmask(plan, launch);
  plan.call("chdir", "/");
  plan.call("prctl", PR.SET_NAME, STARTER_NAME);
  plan.call("prctl", PR.SET_PDEATHSIG, SIG.KILL);
  plan.call("prctl", PR.SET_DUMPABLE, 0);
  plan.call("prctl", PR.SET_CHILD_SUBREAPER, 1);
  if (warm.isolation !== null) isolateStarter(plan, warm.isolation, key);
  plan.onFailure("cannot set up the starter");
  plan.call("report", plan.call("getpid"));
  // Later failures go to its standard error. Landlock's two descriptors must stay unused.
  for (const fd of [STATUS_FD, RULESET_FD, PATH_FD]) plan.call("dup3", STDERR_FD, fd, O.CLOEXEC);
  plan.call("rt_sigprocmask", SIG_BLOCK, CHILD_SIGNAL, 0, SIGNAL_SET_BYTES);
  const signals = plan.call("signalfd4", -1, CHILD_SIGNAL, SIGNAL_SET_BYTES, O.CLOEXEC);
  const host = plan.call("fcntl", STDOUT_FD, F_DUPFD_CLOEXEC, 0);
  plan.call("fcntl", host, F_SETFL, O.NONBLOCK);
  plan.call("starter", settingsOf(warm, key), signals, host);
  setUpElement(plan, warm, key);
  plan.call("end");
}

function isolateStarter(plan: Plan, isolation: Isolation, key: bigint): void {
  plan.onFailure("the starter is not in a process namespace");
  plan.expect(1, "getpid");
  plan.onFailure("cannot isolate the starter");
  // For an ordinary user, bubblewrap's mounts belong to an outer user namespace.
  plan.call("unshare", CLONE.NEWNS);
  // An ordinary user's elements could change the settings of the namespaces, such as pid_max.
  if (!isolation.user?.uid) {
    const readOnly = MS.REMOUNT | MS.RDONLY | MS.NOEXEC | NO_PRIVILEGES;
    plan.call("mount", "/proc/sys", "/proc/sys", 0, MS.BIND);
    plan.call("mount", 0, "/proc/sys", 0, MS.BIND | readOnly);
  }
  // The starter would take a file that it cannot open for an unchanged one.
  if (isolation.hasOwnNetwork) plan.close(plan.open(TRAFFIC, O.RDONLY));
  emptyBoundingSet(plan);
  setFilter(plan, seccompFilter(MACHINE, starterRules(isolation, key)));
}

/** The words of `struct settings`. */
function settingsOf({ isolation, landlock }: WarmPlan, key: bigint): readonly Value[] {
  const { uid = 0, gid = 0 } = isolation?.user ?? {};
  const files = [
    ...(isolation?.hasOwnNetwork ? [TRAFFIC] : []),
    ...(isolation?.isBacklog ? [SESSION_PRIORITY] : []),
  ];
  return [
    ...[Number(isolation !== null), Number(Boolean(isolation?.work)), uid, gid, key],
    ...[landlock ? ownRights(landlock.version) : 0, RULESET_FD],
    [...files, 0],
    [...(isolation ? TERMINALS : []), 0],
    ...["/tmp", `mode=1777,size=${isolation?.tmpBytes}`],
    ...["/dev/shm", `mode=1777,size=${isolation?.shmBytes}`],
  ];
}

/** Leaves the process with the identity and capabilities of a task in a new sandbox. */
function setUpElement(plan: Plan, { isolation, landlock }: WarmPlan, key: bigint): void {
  if (isolation !== null) {
    plan.onFailure("cannot create the namespaces");
    plan.call("unshare", CLONE.NEWIPC, 0, 0, 0, 0, key);
    if (isolation.user?.uid) becomeUserInSharedMemory(plan, isolation.user);
    else keepCapabilities(plan, []);
  }
  plan.onFailure("cannot set up the process");
  plan.call("prctl", PR.SET_PDEATHSIG, SIG.KILL);
  // In a new sandbox, a job leads no session, so it can create one or a process group.
  if (!isolation?.isBacklog) plan.call("setsid");
  plan.call("rt_sigprocmask", SIG_UNBLOCK, CHILD_SIGNAL, 0, SIGNAL_SET_BYTES);
  if (landlock === undefined) return;
  plan.close(RULESET_FD, PATH_FD);
  createRuleset(plan, landlock.rules, { version: landlock.version, hasTerminal: false });
}
