import { mkdirSync, readdirSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../../lib/result.ts";
import { HOST_CGROUP } from "./cgroups.ts";

/**
 * Moves this process out of its agent's cgroups, so that stopping, freezing or limiting the agent
 * (a service manager does that by cgroup) does not affect the tasks. Does nothing if that is not
 * permitted.
 */
export function leaveParentCgroup(hostKey: string, root: string): void {
  for (const hierarchy of hierarchies(root)) {
    const directory = join(hierarchy, "nl", hostKey, HOST_CGROUP);
    try {
      mkdirSync(directory, { recursive: true });
      writeFileSync(join(directory, "cgroup.procs"), `${process.pid}`);
    } catch {
      // This hierarchy is not writable, for example in a container.
    }
  }
}

/** Called before exit. Removes the cgroups that `leaveParentCgroup` created, if they are empty. */
export function removeOwnCgroup(hostKey: string, root: string): void {
  for (const hierarchy of hierarchies(root)) {
    const parent = join(hierarchy, "nl");
    try {
      // cgroup v2 allows processes only in leaves and in the root.
      writeFileSync(join(hierarchy, "cgroup.procs"), `${process.pid}`);
      rmdirSync(join(parent, hostKey, HOST_CGROUP));
      rmdirSync(join(parent, hostKey));
    } catch {
      // The cgroup is missing or not empty. A leftover cgroup is harmless.
    }
  }
}

/** cgroup v2 has a single hierarchy; v1 has one for each controller. */
export function hierarchies(root: string): readonly string[] {
  const names = orNull(() => readdirSync(root)) ?? [];
  if (names.includes("cgroup.controllers")) return [root];
  // `cpuset` accepts no process until its CPUs are configured.
  return names.filter((name) => name !== "cpuset").map((name) => join(root, name));
}
