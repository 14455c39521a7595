import { lstatSync } from "node:fs";
import { orNull } from "../../../lib/result.ts";
import { readMountTable } from "../launcher/mount-table.ts";
import type { Mount, TaskLaunch } from "../task-driver.ts";
import { type SystemEntry, systemLayout } from "./system-layout.ts";

/**
 * Changes whenever a new sandbox would get other files or mounts of the node than an existing one
 * has. `work` is mounted again for each job. Null if that is unknown.
 */
export function nodeFingerprint(launch: TaskLaunch, work: Mount | null | undefined): string | null {
  return orNull(() => {
    const layout = systemLayout(launch);
    const volumes = launch.mounts.filter((one) => one !== work);
    const binds = [...layout.filter((entry) => entry.kind === "bind"), ...volumes];
    const mounts = readMountTable().linesAround(binds.map(({ source }) => source));
    // A path that is replaced loses its cover, and the new file can get the same inode.
    const hidden = launch.hiddenPaths?.map((path) => {
      const stats = lstatSync(path, { throwIfNoEntry: false });
      return [stats?.ino, stats?.birthtimeMs];
    });
    return Bun.hash(JSON.stringify([layout, layout.map(versionOf), mounts, hidden])).toString(36);
  });
}

/** A mount shows the changes to its file, but a copy does not. */
function versionOf(entry: SystemEntry): readonly number[] {
  if (entry.kind !== "bind" && entry.kind !== "copy") return [];
  const { ino, ctimeMs } = lstatSync(entry.source);
  return entry.kind === "bind" ? [ino] : [ino, ctimeMs];
}
