import { closeSync, existsSync, fdatasyncSync, openSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { succeeds } from "../../lib/result.ts";
import { WRITE_FAILURES } from "../../model/disk/low-disk-messages.ts";
import { type WriteFailure, writeFailureOf } from "../../model/disk/shortage.ts";
import { FILE_MODE } from "../node-files.ts";
import { hasBallast, releaseBallast } from "./ballast.ts";
import { measureFreeBytes } from "./free-space.ts";

/**
 * A write that lacks space makes its node's disk low (ADR-0121). The writer can be in any of the
 * node's processes, so it leaves an empty file as a marker, which also survives a restart. If even
 * that fails, `DiskWatch` finds the ballast missing, and fails to make a new one.
 *
 * Each `path` may be anywhere in a node's directory. Outside one, nothing is released or marked.
 */

/** `flush` waits for the disk, so it must not be used on an event loop. */
type Probe = { readonly bytes?: number; readonly flush?: boolean };

const FAILURES: readonly WriteFailure[] = ["EDQUOT", "ENOSPC"];
/** More than a file system leaves unused when it rejects a write. */
const PROBE_BYTES = 256 * 1024;
/** What large writes leave for the log and the task journal. */
const SPARED_BYTES = 4 * 1024 * 1024;

/** Releases the ballast and marks the disk, if `thrown` is a lack of space. Returns whether it is. */
export function noteFailedWrite(path: string, thrown: unknown): boolean {
  const failure = writeFailureOf(thrown);
  if (failure !== null) markFailure(path, failure);
  return failure !== null;
}

/** Repeats a write that lacks space once, with the space of the ballast. It must not sync. */
export function withReserve<T>(path: string, write: () => T): T {
  try {
    return write();
  } catch (thrown) {
    if (!noteFailedWrite(path, thrown)) throw thrown;
    return write();
  }
}

/** For `catch`: notes the error of a write that its caller repeats or reports, and rethrows it. */
export const notingFailure =
  (path: string) =>
  (thrown: unknown): never => {
    noteFailedWrite(path, thrown);
    throw thrown;
  };

/** Tests the node's disk after a failure without an error code, such as that of a job. */
export function probeNodeDisk(path: string, probe: Probe = {}): WriteFailure | null {
  const directory = nodeDirectoryOf(path);
  const failure = directory === null ? null : tryWrite(directory, probe);
  if (failure !== null) markFailure(path, failure);
  return failure;
}

/** Throws the error of a write if even the space of the ballast is used up. */
export function requireWritable(path: string): void {
  const directory = nodeDirectoryOf(path);
  const code = directory === null || hasBallast(directory) ? null : tryWrite(directory);
  if (code !== null) throw Object.assign(new Error(`${code}: ${WRITE_FAILURES[code]}`), { code });
}

/** Throws if a write that can wait would take the last of a released ballast's space. */
export function requireSpareSpace(path: string, bytes: number): void {
  const directory = nodeDirectoryOf(path);
  if (directory === null || hasBallast(directory)) return;
  const neededBytes = bytes + SPARED_BYTES;
  const isLacking =
    (measureFreeBytes(directory) ?? Infinity) < neededBytes ||
    (markedFailure(directory) !== null && tryWrite(directory, { bytes: neededBytes }) !== null);
  if (isLacking) throw new Error("not enough disk space: the rest is needed for the node's log");
}

/** Writes and removes a file. Null unless that lacks space. */
export function tryWrite(directory: string, probe: Probe = {}): WriteFailure | null {
  const { bytes = PROBE_BYTES, flush = false } = probe;
  const path = join(directory, `.nl-probe-${crypto.randomUUID()}`);
  try {
    writeNewFile(path, new Uint8Array(bytes), flush);
    return null;
  } catch (thrown) {
    return writeFailureOf(thrown);
  } finally {
    succeeds(() => rmSync(path, { force: true }));
  }
}

function writeNewFile(path: string, content: Uint8Array, flush: boolean): void {
  const fd = openSync(path, "wx", FILE_MODE);
  try {
    writeFileSync(fd, content);
    if (flush) fdatasyncSync(fd);
  } finally {
    // NFS can report a quota here too.
    closeSync(fd);
  }
}

export function markFailure(path: string, failure: WriteFailure): void {
  const directory = nodeDirectoryOf(path);
  if (directory === null) return;
  succeeds(() => releaseBallast(directory));
  succeeds(() => writeFileSync(markerPath(directory, failure), "", { mode: FILE_MODE }));
}

export function markedFailure(path: string): WriteFailure | null {
  const directory = nodeDirectoryOf(path);
  if (directory === null) return null;
  return FAILURES.find((failure) => existsSync(markerPath(directory, failure))) ?? null;
}

export function clearFailure(directory: string): void {
  for (const failure of FAILURES)
    succeeds(() => rmSync(markerPath(directory, failure), { force: true }));
}

const markerPath = (directory: string, failure: WriteFailure): string =>
  join(directory, `disk-full.${failure}`);

function nodeDirectoryOf(path: string): string | null {
  if (existsSync(join(path, "node.json"))) return path;
  return dirname(path) === path ? null : nodeDirectoryOf(dirname(path));
}
