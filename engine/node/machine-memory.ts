import { freemem, totalmem } from "node:os";
import { dirname, join } from "node:path";
import { tryReadFile } from "../storage/small-files/try-read-file.ts";

/** The memory available to this node: the machine's, or a lower container or unit limit. */
export const memoryBytes = (): number => Math.min(totalmem(), cgroupLimit());

export const memoryUsedBytes = (): number => Math.min(totalmem() - freemem(), memoryBytes());

/** The smallest limit from this process's cgroup up to the visible root, or infinity. */
export function cgroupLimit(root = "/sys/fs/cgroup", own = "/proc/self/cgroup"): number {
  let limit = Number.POSITIVE_INFINITY;
  for (const line of (tryReadFile(own) ?? "").split("\n")) {
    const [, controllers = "", ...rest] = line.split(":");
    const path = rest.join(":");
    // cgroup v2 has a single, unnamed hierarchy.
    if (controllers === "") limit = Math.min(limit, smallest(root, path, "memory.max"));
    if (!controllers.split(",").includes("memory")) continue;
    limit = Math.min(limit, smallest(join(root, "memory"), path, "memory.limit_in_bytes"));
  }
  return limit;
}

/** A container sees its own cgroup as the root, so parts of the path may not exist. */
function smallest(root: string, path: string, file: string): number {
  const here = Number.parseInt(tryReadFile(join(root, path, file)) ?? "", 10);
  const above = path === "/" || path === "" ? here : smallest(root, dirname(path), file);
  return Math.min(...[here, above].filter(Number.isFinite));
}
