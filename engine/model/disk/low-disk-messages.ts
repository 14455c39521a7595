import { firstError } from "../../lib/first-error.ts";
import type { FileSystemSpace, ShortageCause, WriteFailure } from "./shortage.ts";

type Shortage = {
  readonly cause: ShortageCause;
  readonly space: FileSystemSpace;
  /** What ends it. */
  readonly wantedBytes: number;
  readonly wantedInodes: number;
};

const MIB = 1024 * 1024;
const REJECTS_JOBS = "the node accepts no new jobs";
const HOLDS_JOBS = "the node starts no new jobs";
const ALMOST_FULL = "its disk is almost full";

export const WRITE_FAILURES: Readonly<Record<WriteFailure, string>> = {
  ENOSPC: "no space left on device",
  EDQUOT: "disk quota exceeded",
};

const PROBLEMS: ReadonlyMap<string, string> = new Map<ShortageCause, string>([
  ["quota", "its disk quota is almost used up"],
  ["inodes", "its disk has almost no free inodes"],
  ["ENOSPC", `a write to its disk has failed (${WRITE_FAILURES.ENOSPC})`],
  ["EDQUOT", `a write to its disk has failed (${WRITE_FAILURES.EDQUOT})`],
]);

/** An error as text. The runtime has no description of EDQUOT. */
export const describeWriteError = (error: unknown): string =>
  String(firstError(error)).replace("EDQUOT: unknown error", `EDQUOT: ${WRITE_FAILURES.EDQUOT}`);

export const lowDiskProblem = (cause = ""): string => PROBLEMS.get(cause) ?? ALMOST_FULL;

/** Both work while the disk is low: the node still accepts deletions, and `nl doctor` only reads. */
export const lowDiskRemedy = (node: string): string =>
  `free disk space, or delete finished jobs with nl rm; nl doctor --node ${node} shows what uses the space`;

export function lowDiskWarning(directory: string, shortage: Shortage): string {
  const { cause, space, wantedBytes, wantedInodes } = shortage;
  if (cause === "inodes") {
    return `only ${space.freeInodes} inodes free on the disk of ${directory}: ${HOLDS_JOBS} until ${wantedInodes} are free`;
  }
  const effect = `${REJECTS_JOBS} until ${Math.ceil(wantedBytes / MIB)} MiB`;
  if (cause === "ENOSPC" || cause === "EDQUOT")
    return `a write to ${directory} has failed (${WRITE_FAILURES[cause]}): ${effect} can be written`;
  const where = cause === "quota" ? "in the disk quota" : "on the disk";
  return `only ${Math.floor(space.freeBytes / MIB)} MiB free ${where} of ${directory}: ${effect} are free`;
}

/** A node's status has its warnings as text only. */
export const isLowDiskWarning = (warning: string): boolean =>
  warning.includes(REJECTS_JOBS) || warning.includes(HOLDS_JOBS);
