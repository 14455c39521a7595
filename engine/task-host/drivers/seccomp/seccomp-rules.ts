import { release } from "node:os";
import { ALLOWED_CALLS } from "./system-calls.ts";

/** Calls that are allowed for some values of one argument only. */
export type ArgumentRule = {
  readonly name: string;
  readonly x64: number | null;
  readonly arm64: number | null;
  readonly argument: number;
  readonly test:
    | { readonly kind: "one-of"; readonly values: readonly number[]; readonly also?: Combination }
    | { readonly kind: "none-of"; readonly values: readonly number[]; readonly mask?: number }
    | { readonly kind: "no-bits"; readonly mask: number }
    /** The last of the six arguments is `key`, and the rule's argument is `value` if that is set. */
    | { readonly kind: "keyed"; readonly key: bigint; readonly value?: number };
  readonly errno: number;
};

/** One more allowed value, if another argument has a certain value too. */
export type Combination = {
  readonly value: number;
  readonly other: { readonly argument: number; readonly value: number };
};

export const EPERM = 1;
export const ENOSYS = 38;
const EAFNOSUPPORT = 97;

const AF_UNIX = 1;
const AF_INET = 2;
const AF_INET6 = 10;
const AF_NETLINK = 16;
const NETLINK_ROUTE = 0;

/** Lists network interfaces and routes. Changing one needs a capability that no task has. */
const ROUTING_SOCKET: Combination = {
  value: AF_NETLINK,
  other: { argument: 2, value: NETLINK_ROUTE },
};

export const socketRule = (families: readonly number[], errno: number): ArgumentRule => ({
  name: "socket",
  x64: 41,
  arm64: 198,
  argument: 0,
  errno,
  test: { kind: "one-of", values: families, also: ROUTING_SOCKET },
});

/** CLONE_NEWNS, NEWCGROUP, NEWUTS, NEWIPC, NEWUSER, NEWPID, NEWNET. */
const NAMESPACE_FLAGS = 0x7e020000;

/** PER_LINUX and PER_LINUX32, with and without UNAME26, and the value that only queries. */
const PERSONALITIES = [0x0, 0x8, 0x20000, 0x20008, 0xffffffff];

/** Push bytes into a terminal's input; operate a virtual console. */
const TIOCSTI = 0x5412;
const TIOCLINUX = 0x541c;

/**
 * For debuggers and sanitizers. The pid namespace confines these calls to the attempt, whose
 * process 1 belongs to nl. `argument` is the pid.
 */
const TRACING_RULES = [
  { name: "ptrace", x64: 101, arm64: 117, argument: 1 },
  { name: "process_vm_readv", x64: 310, arm64: 270, argument: 0 },
  { name: "process_vm_writev", x64: 311, arm64: 271, argument: 0 },
].map((call): ArgumentRule => ({ ...call, errno: EPERM, test: { kind: "none-of", values: [1] } }));

/** Before Linux 4.8, a tracer could replace a call after the filter had allowed it. */
const isTracingSafe = release().localeCompare("4.8", "en", { numeric: true }) >= 0;

export const ARGUMENT_RULES: readonly ArgumentRule[] = [
  ...(isTracingSafe ? TRACING_RULES : []),
  {
    name: "clone",
    x64: 56,
    arm64: 220,
    argument: 0,
    errno: EPERM,
    test: { kind: "no-bits", mask: NAMESPACE_FLAGS },
  },
  socketRule([AF_UNIX, AF_INET, AF_INET6], EAFNOSUPPORT),
  {
    name: "personality",
    x64: 135,
    arm64: 92,
    argument: 0,
    errno: EPERM,
    test: { kind: "one-of", values: PERSONALITIES },
  },
  {
    name: "ioctl",
    x64: 16,
    arm64: 29,
    argument: 1,
    errno: EPERM,
    test: { kind: "none-of", values: [TIOCSTI, TIOCLINUX] },
  },
];

const S_ISUID = 0o4000;

/** The position of the argument that is a file mode. `mkdir` ignores the set-uid bit. */
const MODE_ARGUMENTS: Readonly<Record<string, number>> = {
  chmod: 1,
  fchmod: 1,
  fchmodat: 2,
  fchmodat2: 2,
  creat: 1,
  open: 2,
  openat: 3,
  mknod: 1,
  mknodat: 2,
};

/**
 * Keep a task from making a set-uid file. The set-gid bit stays allowed, because `chmod` keeps it
 * on the directories that a group shares.
 */
export const SET_UID_RULES = ALLOWED_CALLS.flatMap((call): ArgumentRule | readonly [] => {
  // Its mode is behind a pointer, which a filter cannot see; programs then fall back to openat.
  if (call.name === "openat2") {
    return { ...call, argument: 0, errno: ENOSYS, test: { kind: "one-of", values: [] } };
  }
  const argument = MODE_ARGUMENTS[call.name];
  if (argument === undefined) return [];
  return { ...call, argument, errno: EPERM, test: { kind: "no-bits", mask: S_ISUID } };
});

/** Its flags are behind a pointer, which a filter cannot see; C libraries then fall back to clone. */
export const CLONE3 = { name: "clone3", x64: 435, arm64: 435 } as const;
