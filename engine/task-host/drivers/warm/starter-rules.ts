import { CLONE } from "../launcher/linux.ts";
import type { Isolation } from "../process/sandbox.ts";
import { type ArgumentRule, EPERM } from "../seccomp/seccomp-rules.ts";
import { ALLOWED_CALLS, PRIVILEGED_CALLS } from "../seccomp/system-calls.ts";

/**
 * Calls whose first argument is a process. The kernel already keeps signals from process 1, but
 * would let the same user lower its limits, which later elements inherit.
 */
const CALLS_ON_PROCESS = [
  ...["kill", "tkill", "tgkill", "rt_sigqueueinfo", "rt_tgsigqueueinfo"],
  ...["pidfd_open", "prlimit64"],
];

/**
 * The additions to the filter of a warm sandbox.
 *
 * The kernel compiles each new filter, which costs a third as much as a short command. So the
 * starter sets one, and its elements inherit it. The starter needs three calls that the filter
 * denies to a task. They are allowed if their unused last argument is `key`, a random number that
 * only the starter's memory holds. For example, an element's `mount` gets EPERM from the filter. If
 * the element knew the key, it would get EPERM from the kernel, because it lacks `CAP_SYS_ADMIN`.
 */
export function starterRules(
  isolation: Pick<Isolation, "isBacklog" | "user" | "moreRules">,
  key: bigint,
): readonly ArgumentRule[] {
  // From another user, the kernel protects the starter as it does process 1 of a new sandbox.
  const isProtected = isolation.isBacklog && isolation.user !== null;
  return [
    ...rulesFor(isProtected ? [] : CALLS_ON_PROCESS, { kind: "none-of", values: [1] }),
    ...rulesFor(["mount", "umount2"], { kind: "keyed", key }),
    ...rulesFor(["unshare"], { kind: "keyed", key, value: CLONE.NEWIPC }),
    ...isolation.moreRules,
  ];
}

const rulesFor = (names: readonly string[], test: ArgumentRule["test"]): readonly ArgumentRule[] =>
  [...ALLOWED_CALLS, ...PRIVILEGED_CALLS]
    .filter(({ name }) => names.includes(name))
    .map((call) => ({ ...call, argument: 0, errno: EPERM, test }));
