import { existsSync, lstatSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../lib/result.ts";
import { DockerDriver } from "../drivers/docker/docker-driver.ts";
import { Cgroups } from "../drivers/process/cgroups.ts";
import { hostKeyOf } from "./host-key.ts";
import { LOCK_FILE, lockDirectory } from "./host-lock.ts";

/** Of the directories in which `nl doctor` probes the drivers. Each is locked while it is in use. */
export const PROBE_PREFIX = ".nl-drivers-";

/** Removes the containers, cgroups and directories that this user's killed probes left. Best effort. */
export async function removeAbandonedProbes(parent: string): Promise<void> {
  const names = orNull(() => readdirSync(parent)) ?? [];
  for (const name of names.filter((one) => one.startsWith(PROBE_PREFIX))) {
    await removeIfAbandoned(join(parent, name)).catch(() => undefined);
  }
}

async function removeIfAbandoned(directory: string): Promise<void> {
  const stats = lstatSync(directory);
  const isOwn = stats.isDirectory() && stats.uid === process.getuid?.();
  // The probe of an earlier release has no lock, and may be running.
  if (!isOwn || !existsSync(join(directory, LOCK_FILE))) return;
  const lock = lockDirectory(directory);
  if (!lock.ok) return;
  try {
    const hostKey = hostKeyOf(directory);
    await new DockerDriver({ hostKey, directory }).sweep(() => false);
    await Cgroups.open(hostKey)?.removeAll();
    rmSync(directory, { recursive: true, force: true });
  } finally {
    lock.value.release();
  }
}
