import { readdirSync, readlinkSync, type Stats, statSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { orNull } from "../../lib/result.ts";
import { readProcess } from "../drivers/process/process-table.ts";
import { BLOCK_BYTES, type DirectorySize } from "./measure-directories.ts";

/** It is opaque if the descriptors of some process cannot be read. */
export type DeletedFiles = DirectorySize & {
  /** The part that was created in /tmp. */
  readonly tmpBytes: number;
};

/** The files without a name that these processes hold open on a device, each counted once. */
export async function measureDeletedFiles(
  pids: readonly number[],
  device: number,
  isOld: (stats: Stats) => boolean,
): Promise<DeletedFiles> {
  const files = new Map<number, { readonly stats: Stats; readonly isInTmp: boolean }>();
  let isOpaque = pids.length === 0;
  for (const pid of pids) {
    const descriptors = descriptorsOf(pid);
    isOpaque ||= descriptors === null;
    // The link is read first, because `stat` would block on a file system that hangs.
    for (const { path, target } of descriptors?.filter(({ target }) =>
      target.endsWith(" (deleted)"),
    ) ?? []) {
      const stats = orNull(() => statSync(path));
      if (stats?.dev !== device || stats.nlink > 0) continue;
      files.set(stats.ino, { stats, isInTmp: target.includes("/tmp/") });
    }
    await setImmediate();
  }
  const all = [...files.values()];
  const total = (some: typeof all): number =>
    some.reduce((sum, { stats }) => sum + stats.blocks * BLOCK_BYTES, 0);
  return {
    bytes: total(all),
    oldBytes: total(all.filter(({ stats }) => isOld(stats))),
    tmpBytes: total(all.filter(({ isInTmp }) => isInTmp)),
    isOpaque,
  };
}

/** Null if the process is alive and does not let nl inspect it. */
function descriptorsOf(
  pid: number,
): readonly { readonly path: string; readonly target: string }[] | null {
  try {
    const paths = readdirSync(`/proc/${pid}/fd`).map((fd) => `/proc/${pid}/fd/${fd}`);
    return paths.map((path) => ({ path, target: targetOf(path) }));
  } catch {
    return readProcess(pid)?.isZombie === false ? null : [];
  }
}

function targetOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch (error) {
    // The descriptor has been closed.
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "";
    throw error;
  }
}
