import { readdirSync, readlinkSync } from "node:fs";
import { assert } from "../../../lib/assert.ts";
import { orNull, succeeds } from "../../../lib/result.ts";
import { tryReadFile } from "../../../storage/small-files/try-read-file.ts";
import { NODE_MARK } from "./sandbox.ts";

/** One process as `/proc` shows it now. */
export type ProcessEntry = {
  readonly pid: number;
  readonly parentPid: number;
  readonly groupId: number;
  readonly isZombie: boolean;
};

/** Lists all visible processes. Costs about 20 µs per process. */
export function readProcesses(): readonly ProcessEntry[] {
  const names = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  return names.map((name) => readProcess(Number(name))).filter((entry) => entry !== null);
}

/** Null: there is no such process. */
export function readProcess(pid: number): ProcessEntry | null {
  const stat = tryReadFile(`/proc/${pid}/stat`, "latin1");
  if (stat === null) return null;
  // The command name, in parentheses, may contain anything, so count fields from its end.
  const [state, parent, group] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return {
    pid,
    parentPid: Number(parent),
    groupId: Number(group),
    isZombie: state === "Z" || state === "X",
  };
}

/** The live descendants of `pid`, nearest first, excluding itself. */
export function descendantsOf(pid: number): readonly ProcessEntry[] {
  const children = Map.groupBy(readProcesses(), ({ parentPid }) => parentPid);
  const found: ProcessEntry[] = [];
  let generation = children.get(pid) ?? [];
  while (generation.length > 0) {
    found.push(...generation.filter(({ isZombie }) => !isZombie));
    generation = generation.flatMap((entry) => children.get(entry.pid) ?? []);
  }
  return found;
}

/** The pid of the process in its innermost pid namespace, or null if it has exited. */
export function innermostPid(pid: number): number | null {
  const line = tryReadFile(`/proc/${pid}/status`, "latin1")?.match(/^NSpid:\s+(.*)$/m)?.[1];
  const last = line?.split(/\s+/).at(-1);
  return last === undefined ? null : Number(last);
}

/** Process 1 of the pid namespace that `pid` or one of its last descendants has created. */
export function initBelow(pid: number): number | null {
  const children = tryReadFile(`/proc/${pid}/task/${pid}/children`, "latin1") ?? "";
  // With a bridge network, the first child is pasta.
  const child = Number.parseInt(children.trimEnd().split(" ").at(-1) ?? "", 10);
  if (Number.isNaN(child)) return null;
  return innermostPid(child) === 1 ? child : initBelow(child);
}

/** The pid namespace of the process, or null if it has exited or access is denied. */
export function pidNamespace(pid: number): string | null {
  return orNull(() => readlinkSync(`/proc/${pid}/ns/pid`));
}

/** The name of the process's program, or null if it has exited. */
export function processName(pid: number): string | null {
  return tryReadFile(`/proc/${pid}/comm`, "utf8")?.trimEnd() ?? null;
}

/** `files` are as `/proc` names them. True if the process does not let nl inspect it. */
export function mayHaveOpen(pid: number, files: readonly string[]): boolean {
  try {
    const directory = `/proc/${pid}/fd`;
    return readdirSync(directory).some((fd) => files.includes(readlinkSync(`${directory}/${fd}`)));
  } catch {
    return true;
  }
}

/**
 * Processes that started with all marks of a task in their environment, and with no other node's
 * mark, or that have its `limitMark`.
 */
export function markedProcesses(...tasks: readonly (readonly string[])[]): readonly number[] {
  if (tasks.length === 0) return [];
  assert(
    tasks.every((marks) => marks.length > 0),
    "a task has marks, or every process would be one of its own",
  );
  const limit = new RegExp(`^Max file locks +(?:${tasks.map(limitMark).join("|")}) `, "m");
  return readProcesses()
    .filter(({ pid, isZombie }) => {
      if (isZombie) return false;
      const environment = tryReadFile(`/proc/${pid}/environ`, "latin1")?.split("\0") ?? [];
      const node = environment.find((entry) => entry.startsWith(`${NODE_MARK}=`));
      const candidates = tasks.filter((marks) => node === undefined || marks.includes(node));
      if (candidates.some((marks) => marks.every((mark) => environment.includes(mark))))
        return true;
      return limit.test(tryReadFile(`/proc/${pid}/limits`, "latin1") ?? "");
    })
    .map(({ pid }) => pid);
}

/**
 * The marks as a value for RLIMIT_LOCKS, which Linux has not enforced since 2.4.25. Unlike its
 * environment, session and parent, a daemon keeps it.
 */
export const limitMark = (marks: readonly string[]): bigint =>
  BigInt.asUintN(62, Bun.hash.wyhash(marks.join("\0")));

/** False for a process of another user, such as the one in which a setuid sendmail delivers. */
export function maySignal(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "EPERM";
  }
}

/** Returns false if the process does not exist or belongs to another user. */
export function sendSignal(pid: number, signal: NodeJS.Signals): boolean {
  return succeeds(() => process.kill(pid, signal));
}
