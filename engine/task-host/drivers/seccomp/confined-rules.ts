import { SCOPE_VERSION, TRUNCATE_VERSION } from "../launcher/landlock.ts";
import { type ArgumentRule, ENOSYS, EPERM, socketRule } from "./seccomp-rules.ts";
import { ALLOWED_CALLS } from "./system-calls.ts";

/** Additions to the filter of a task that shares every namespace with its node. */

type Test = Pick<ArgumentRule, "argument" | "errno" | "test">;

const EACCES = 13;
const [AF_INET, AF_INET6] = [2, 10];
const [SOCK_STREAM, SOCK_SEQPACKET, SOCK_NONBLOCK, SOCK_CLOEXEC] = [1, 5, 0o4000, 0o2000000];
const [O_ACCMODE, O_TRUNC] = [3, 0o1000];
const [PRIO_PROCESS, IOPRIO_PROCESS] = [0, 1];
const EVERY_PROCESS = -1;

/** Their objects belong to the machine, and outlast the task. */
const SHARED_IPC = [
  ...["shmget", "shmat", "shmctl", "semget", "semop", "semtimedop", "semctl"],
  ...["msgget", "msgsnd", "msgrcv", "msgctl", "mq_open", "mq_unlink"],
];

/** The first argument is a process, and 0 is the caller. */
const ON_PROCESS = [
  ...["prlimit64", "sched_setaffinity"],
  ...["sched_setscheduler", "sched_setparam", "sched_setattr"],
];

/** A connected pair reaches nobody else, but a pair of datagram sockets can send to any path. */
const CONNECTED_TYPES = [SOCK_STREAM, SOCK_SEQPACKET].flatMap((type) =>
  [0, SOCK_NONBLOCK, SOCK_CLOEXEC, SOCK_NONBLOCK | SOCK_CLOEXEC].map((flags) => type | flags),
);

/** What this version of Landlock leaves open. No version restricts UDP or a Unix socket's path. */
export function confinedRules(version: number, hasNetwork: boolean): readonly ArgumentRule[] {
  return [
    socketRule(hasNetwork ? [AF_INET, AF_INET6] : [], EACCES),
    ...rulesFor(["socketpair"], only(1, CONNECTED_TYPES, EACCES)),
    ...rulesFor(SHARED_IPC, only(0, [], ENOSYS)),
    ...rulesFor(ON_PROCESS, only(0, [0], EPERM)),
    ...rulesFor(["setpriority"], onlyCaller(PRIO_PROCESS)),
    ...rulesFor(["ioprio_set"], onlyCaller(IOPRIO_PROCESS)),
    ...(version < TRUNCATE_VERSION ? truncationRules() : []),
    ...(version < SCOPE_VERSION ? rulesFor(["kill"], NOT_EVERY_PROCESS) : []),
  ];
}

const NOT_EVERY_PROCESS: Test = {
  argument: 0,
  errno: EPERM,
  test: { kind: "none-of", values: [EVERY_PROCESS] },
};

/** These empty a file without opening it for writing, which is all that Landlock would check. */
function truncationRules(): readonly ArgumentRule[] {
  const values = [O_TRUNC, O_TRUNC | O_ACCMODE];
  const test = { kind: "none-of", mask: O_TRUNC | O_ACCMODE, values } as const;
  return [
    ...rulesFor(["truncate"], only(0, [], EACCES)),
    ...rulesFor(["open"], { argument: 1, errno: EACCES, test }),
    ...rulesFor(["openat"], { argument: 2, errno: EACCES, test }),
    // Its flags are behind a pointer, which a filter cannot see; programs then fall back to openat.
    ...rulesFor(["openat2"], only(0, [], ENOSYS)),
  ];
}

const only = (argument: number, values: readonly number[], errno: number): Test => ({
  argument,
  errno,
  test: { kind: "one-of", values },
});

/** For a call whose arguments are a kind of target and its id. */
const onlyCaller = (kind: number): Test => ({
  argument: 0,
  errno: EPERM,
  test: { kind: "one-of", values: [], also: { value: kind, other: { argument: 1, value: 0 } } },
});

const rulesFor = (names: readonly string[], test: Test): readonly ArgumentRule[] =>
  ALLOWED_CALLS.filter(({ name }) => names.includes(name)).map((call) => ({ ...call, ...test }));
