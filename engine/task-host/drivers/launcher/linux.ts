import type { FilterMachine } from "../seccomp/seccomp-filter.ts";

/** Bun runs on no other architecture. */
export const MACHINE: FilterMachine = process.arch === "arm64" ? "arm64" : "x64";

/** The constants of the kernel's interface, by the prefix of their names in its headers. */

export const AT_FDCWD = -100;

export const O = {
  RDONLY: 0,
  WRONLY: 1,
  RDWR: 2,
  CREAT: 0o100,
  EXCL: 0o200,
  NONBLOCK: 0o4000,
  DIRECTORY: MACHINE === "arm64" ? 0o40000 : 0o200000,
  NOFOLLOW: MACHINE === "arm64" ? 0o100000 : 0o400000,
  CLOEXEC: 0o2000000,
  PATH: 0o10000000,
} as const;

export const S_IF = { IFO: 0o10000, REG: 0o100000 } as const;

export const ERRNO = {
  EPERM: 1,
  ENOENT: 2,
  ESRCH: 3,
  EAGAIN: 11,
  EACCES: 13,
  EEXIST: 17,
  EINVAL: 22,
  ENOTTY: 25,
  ETXTBSY: 26,
  ENOSYS: 38,
} as const;

export const SIG = { HUP: 1, KILL: 9, TERM: 15, CHLD: 17 } as const;

export const CLONE = {
  NEWNS: 0x20000,
  NEWCGROUP: 0x2000000,
  NEWUTS: 0x4000000,
  NEWIPC: 0x8000000,
  NEWUSER: 0x10000000,
  NEWPID: 0x20000000,
  NEWNET: 0x40000000,
} as const;

export const MS = {
  RDONLY: 1,
  NOSUID: 2,
  NODEV: 4,
  NOEXEC: 8,
  REMOUNT: 0x20,
  NOSYMFOLLOW: 0x100,
  BIND: 0x1000,
  REC: 0x4000,
  UNBINDABLE: 0x20000,
  PRIVATE: 0x40000,
  SLAVE: 0x80000,
} as const;

export const PR = {
  SET_PDEATHSIG: 1,
  SET_DUMPABLE: 4,
  SET_KEEPCAPS: 8,
  SET_NAME: 15,
  SET_SECCOMP: 22,
  CAPBSET_DROP: 24,
  SET_CHILD_SUBREAPER: 36,
  SET_NO_NEW_PRIVS: 38,
  CAP_AMBIENT: 47,
} as const;

export const CAP = { CHOWN: 0, KILL: 5, SETGID: 6, SETUID: 7, SETPCAP: 8, SYS_ADMIN: 21 } as const;

export const RLIMIT = { CORE: 4, NPROC: 6, NOFILE: 7, LOCKS: 10 } as const;

export const AF = { INET: 2, NETLINK: 16 } as const;
export const SOCK_DGRAM = 2;
