import { closeSync, openSync, readlinkSync } from "node:fs";
import { parentNamespace } from "../../libc.ts";
import { isRoot } from "./sandbox.ts";

/** The namespaces and their `nsenter` names. */
const NAMESPACES = {
  mnt: "--mount",
  uts: "--uts",
  ipc: "--ipc",
  net: "--net",
  cgroup: "--cgroup",
  pid: "--pid",
} as const;

type Name = keyof typeof NAMESPACES;

/** The argv prefix that runs a command in the namespaces of another process. */
export type NsenterTarget = {
  readonly argv: readonly string[];
  /** Open files that the argv refers to, from `firstFd` on. */
  readonly fds: readonly number[];
};

/**
 * Enters the namespaces, root directory and limits of process `pid`. A non-root user enters as the
 * owner of its user namespaces, outermost first, because the network namespace may belong to a
 * different one than the rest.
 */
export function nsenterCommand(pid: number, firstFd: number): NsenterTarget {
  const names = (Object.keys(NAMESPACES) as Name[]).filter((name) => isOther(pid, name));
  const rest = [`--target=${pid}`, "--root", "--wd"];
  if (isRoot()) return { argv: ["nsenter", ...rest, ...flagsOf(names), "--"], fds: [] };
  const owners = userNamespaces(pid);
  const [outermost, next] = owners.map((_, at) => `--user=/proc/self/fd/${firstFd + at}`);
  if (outermost === undefined) return { argv: ["nsenter", ...rest, "--"], fds: [] };
  const enter = (user: string) => ["nsenter", "--preserve-credentials", user, `--target=${pid}`];
  if (!names.includes("net") || next === undefined || owners.length < 3) {
    const argv = [...enter(outermost), ...rest, ...flagsOf(names), "--"];
    return { argv, fds: owners };
  }
  const others = names.filter((name) => name !== "net");
  const network = [...enter(outermost), "--net", "--"];
  return { argv: [...network, ...enter(next), ...rest, ...flagsOf(others), "--"], fds: owners };
}

const flagsOf = (names: readonly Name[]): readonly string[] =>
  names.map((name) => NAMESPACES[name]);

function isOther(pid: number, name: Name): boolean {
  try {
    return readlinkSync(`/proc/${pid}/ns/${name}`) !== readlinkSync(`/proc/self/ns/${name}`);
  } catch {
    // This kernel does not support that namespace type.
    return false;
  }
}

/** The user namespaces between this process and `pid`, outermost first, as open files. */
function userNamespaces(pid: number): readonly number[] {
  const own = readlinkSync("/proc/self/ns/user");
  const found: number[] = [];
  let fd: number | null = openSync(`/proc/${pid}/ns/user`, "r");
  while (fd !== null && readlinkSync(`/proc/self/fd/${fd}`) !== own) {
    found.unshift(fd);
    fd = parentNamespace(fd);
  }
  if (fd !== null) closeSync(fd);
  return found;
}
