import { watch } from "node:fs";
import { containerCgroup } from "../../usage/container-meter.ts";
import { fieldOf, readKernelFile } from "../../usage/kernel-files.ts";

/**
 * Docker removes a container's cgroup before it reports the exit, so the counter is read when the
 * kernel signals a change. The returned function stops, and returns whether a fork was rejected.
 */
export function watchPids(containerId: string): () => boolean {
  const directory = containerCgroup(containerId, "pids");
  if (directory === null) return () => false;
  const path = `${directory}/pids.events`;
  let hasHit = false;
  const read = (): void => {
    hasHit ||= (fieldOf(readKernelFile(path), "max") ?? 0) > 0;
  };
  try {
    const watcher = watch(path, read).on("error", () => undefined);
    read();
    return () => {
      watcher.close();
      return hasHit;
    };
  } catch {
    // The container has exited, or the user has no inotify watches left.
    return () => false;
  }
}
