import { planExitCode } from "./launcher-files.ts";
import { CAP, ERRNO, PR } from "./linux.ts";
import { Plan } from "./plan.ts";

export type Capability = keyof typeof CAP;

type User = { readonly uid: number; readonly gid: number };

const CAPABILITY_VERSION = 0x20080522;
const CAPABILITY_BITS = 64;
const AMBIENT_RAISE = 2;
const SECCOMP_MODE_FILTER = 2;
const FILTER_INSTRUCTION_BYTES = 8;

/** Switches permanently from root to another user. */
export function becomeUser(plan: Plan, user: User, groups: readonly number[] = []): void {
  setIds(plan, user, groups);
  keepCapabilities(plan, []);
}

/**
 * The same for a child that shares the memory of a privileged parent. With `fs.suid_dumpable` at 1,
 * a change of ids would let that user trace the child. Its capabilities prevent that meanwhile.
 */
export function becomeUserInSharedMemory(plan: Plan, user: User): void {
  plan.call("prctl", PR.SET_KEEPCAPS, 1);
  setIds(plan, user, []);
  plan.call("prctl", PR.SET_DUMPABLE, 0);
  keepCapabilities(plan, []);
}

function setIds(plan: Plan, { uid, gid }: User, groups: readonly number[]): void {
  plan.onFailure(`the process did not become user ${uid}:${gid}`);
  plan.call("setgroups", groups.length, bytesOf(groups));
  plan.call("setresgid", gid, gid, gid);
  plan.call("setresuid", uid, uid, uid);
  // Those calls also succeed for an id that the kernel reads as "leave unchanged".
  plan.expect(gid, "getegid");
  plan.expect(uid, "geteuid");
}

/** Gives nl's own user these ids in the user namespace that the process has just created. */
export function mapUser(plan: Plan, { uid, gid }: User): void {
  plan.onFailure("cannot map the job's user in uid_map");
  plan.write("/proc/self/setgroups", "deny");
  plan.write("/proc/self/uid_map", `${uid} ${process.geteuid?.()} 1`);
  plan.write("/proc/self/gid_map", `${gid} ${process.getegid?.()} 1`);
}

/** No program gets a capability from then on, unless it inherits it. */
export function emptyBoundingSet(plan: Plan): void {
  plan.onFailure("cannot drop the capabilities");
  // The kernel rejects the first number that it does not know.
  const dropFrom = (bit: number): void => {
    if (bit === CAPABILITY_BITS) return;
    plan.unless([ERRNO.EINVAL], ["prctl", PR.CAPBSET_DROP, bit], () => dropFrom(bit + 1));
  };
  dropFrom(0);
}

export function keepCapabilities(plan: Plan, kept: readonly Capability[]): void {
  setCapabilities(plan, maskOf(kept), 0);
}

/** Keeps only these, also for the next program. */
export function passCapabilities(plan: Plan, kept: readonly Capability[]): void {
  setCapabilities(plan, maskOf(kept), maskOf(kept));
  for (const name of kept) plan.call("prctl", PR.CAP_AMBIENT, AMBIENT_RAISE, CAP[name]);
}

let lacksFilters: boolean | null = null;

/** True unless the kernel says otherwise, so that no other failure removes a job's filter. */
export function kernelHasFilters(): boolean {
  if (lacksFilters === null) {
    const plan = new Plan();
    // A kernel with filters answers the null pointer with EFAULT.
    plan.expectError(ERRNO.EINVAL, "prctl", PR.SET_SECCOMP, SECCOMP_MODE_FILTER, 0);
    plan.call("exit", 0);
    lacksFilters = planExitCode(plan) === 0;
  }
  return !lacksFilters;
}

export function setFilter(plan: Plan, filter: Uint8Array): void {
  plan.onFailure("cannot set the system call filter");
  plan.call("prctl", PR.SET_NO_NEW_PRIVS, 1);
  if (!kernelHasFilters()) return;
  const program = [filter.length / FILTER_INSTRUCTION_BYTES, filter];
  plan.call("prctl", PR.SET_SECCOMP, SECCOMP_MODE_FILTER, program);
}

function setCapabilities(plan: Plan, permitted: number, inheritable: number): void {
  plan.onFailure("cannot drop the capabilities");
  plan.call("capset", [CAPABILITY_VERSION], bytesOf([permitted, permitted, inheritable, 0, 0, 0]));
}

const maskOf = (names: readonly Capability[]): number =>
  names.reduce((mask, name) => mask | (1 << CAP[name]), 0);

const bytesOf = (words: readonly number[]): Uint8Array =>
  new Uint8Array(Uint32Array.from(words).buffer);
