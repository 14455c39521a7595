import { linkSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { tryParseJson } from "../../engine/lib/text/try-parse-json.ts";
import { writeFailureOf } from "../../engine/model/disk/shortage.ts";
import { replaceFile } from "../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";

/**
 * A process that nl started, recorded across runs. The start time guards against pid reuse, so
 * that only nl's own processes are signalled.
 */
export type ProcessRecord = {
  readonly pid: number;
  readonly startedTicks: string;
  /** A process that starts at boot may have the same pid and time after the next. Absent = unknown. */
  readonly bootId?: string;
  /** The host name. Absent up to version 1.1.0. */
  readonly machine?: string;
  /** It has been asked to stop. */
  readonly isStopping?: boolean;
};

const SIGKILL_MASK = 1n << 8n;

/**
 * Writes atomically, so that a concurrent reader does not take the process for dead. If the disk is
 * full even without the node's ballast, it overwrites in place.
 */
export function writeProcessFile(path: string, pid: number, isStopping = false): void {
  const record: ProcessRecord = {
    pid,
    startedTicks: startTicks(pid) ?? "",
    bootId: bootId(),
    machine: hostname(),
    ...(isStopping && { isStopping }),
  };
  const text = `${JSON.stringify(record)}\n`;
  const suffix = `new-${process.pid}`;
  try {
    replaceFile(path, text, suffix);
  } catch (error) {
    rmSync(`${path}.${suffix}`, { force: true });
    if (writeFailureOf(error) === null) throw error;
    writeFileSync(path, text, { mode: 0o600 });
  }
}

/**
 * Acquires the file for this process; returns false if a live process holds it. A file left by a
 * dead process is taken over.
 */
export function tryHoldProcessFile(path: string): boolean {
  const own = `${path}.${process.pid}`;
  try {
    writeProcessFile(own, process.pid);
    return tryTake(own, path);
  } finally {
    rmSync(own, { force: true });
  }
}

function tryTake(own: string, path: string): boolean {
  try {
    if (tryLink(own, path)) return true;
    if (livingProcess(path) !== null) return false;
    // Rename, then check again: another process may have acquired the file in the meantime.
    const stale = `${own}.stale`;
    renameSync(path, stale);
    if (livingProcess(stale) !== null) tryLink(stale, path);
    rmSync(stale, { force: true });
    return tryLink(own, path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false; // Released just now.
    throw error;
  }
}

/** Releases a file that this process holds. */
export const releaseProcessFile = (path: string): void => rmSync(path, { force: true });

/** Creates `to` atomically with its full content; returns false if it already exists. */
function tryLink(from: string, to: string): boolean {
  try {
    linkSync(from, to);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  }
}

/** The recorded process when it is still alive, else null. */
export function livingProcess(path: string): number | null {
  const record = readRecord(path);
  if (record === null || (record.bootId && record.bootId !== bootId())) return null;
  const ticks = startTicks(record.pid);
  return ticks !== null && ticks === record.startedTicks ? record.pid : null;
}

/** The recorded process if it is alive but about to exit, else null. Even SIGKILL takes a while. */
export function exitingProcess(path: string): number | null {
  const pid = livingProcess(path);
  if (pid === null) return null;
  const pending = /^ShdPnd:\s*(\w+)/m.exec(tryReadFile(`/proc/${pid}/status`) ?? "")?.[1] ?? "0";
  const isKilled = (BigInt(`0x${pending}`) & SIGKILL_MASK) !== 0n;
  return isKilled || readRecord(path)?.isStopping ? pid : null;
}

/**
 * The host name in a record of another boot or machine, whose process cannot be seen from here.
 * Empty if the record has no name, and null for any other record.
 */
export function otherOrigin(path: string): string | null {
  const record = readRecord(path);
  if (!record?.bootId || livingProcess(path) !== null) return null;
  const { machine = "" } = record;
  const isOwn = record.bootId === bootId() && ["", hostname()].includes(machine);
  return isOwn ? null : machine;
}

/** Empty if the file records none. */
export const recordedHostName = (path: string): string => readRecord(path)?.machine ?? "";

function readRecord(path: string): ProcessRecord | null {
  // A missing or partly written file records no process.
  const parsed = tryParseJson(tryReadFile(path) ?? "");
  const fields = Object(parsed) as Partial<ProcessRecord>;
  const { pid, startedTicks, bootId = "", machine = "", isStopping = false } = fields;
  return typeof pid === "number" && typeof startedTicks === "string"
    ? { pid, startedTicks, bootId, machine, isStopping }
    : null;
}

const bootId = (): string => tryReadFile("/proc/sys/kernel/random/boot_id")?.trim() ?? "";

/** Field 22 of /proc/PID/stat; null when the process is gone or a zombie. */
function startTicks(pid: number): string | null {
  const text = tryReadFile(`/proc/${pid}/stat`);
  if (text === null) return null;
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  // The main thread is a zombie while the others are still exiting, and hold the ports and locks.
  const hasExited = fields[0] === "Z" && Number(fields[17]) <= 1;
  return hasExited ? null : (fields[19] ?? null);
}

/** Resolves true once the process is gone, false when it outlives `millis`. */
export async function waitForExit(pid: number, millis: number): Promise<boolean> {
  const deadline = performance.now() + millis;
  while (startTicks(pid) !== null) {
    if (performance.now() > deadline) return false;
    await Bun.sleep(20);
  }
  return true;
}
