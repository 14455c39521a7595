import { freemem, totalmem } from "node:os";
import { dirname, join } from "node:path";
import type { NodeLabels } from "../model/jobs/constraints.ts";
import { memoryCgroupLabels } from "../model/node/machine-id.ts";
import { tryReadFile } from "../storage/small-files/try-read-file.ts";

type Limit = { readonly bytes: number; readonly cgroup: string };

const NO_LIMIT: Limit = { bytes: Number.POSITIVE_INFINITY, cgroup: "" };
const LIMIT_AGE_MILLIS_MAX = 60_000;

let cached: { readonly limitBytes: number; readonly atMillis: number } | null = null;

/** The memory available to this node: the machine's, or a lower container or unit limit. */
export const memoryBytes = (): number => Math.min(totalmem(), cgroupLimit().bytes);

/** Every heartbeat reports this, and finding the limit reads a file for each level of cgroups. */
export function memoryUsedBytes(): number {
  const nowMillis = performance.now();
  if (cached === null || nowMillis - cached.atMillis > LIMIT_AGE_MILLIS_MAX) {
    cached = { limitBytes: memoryBytes(), atMillis: nowMillis };
  }
  return Math.min(totalmem() - freemem(), cached.limitBytes);
}

/** Nodes with limits of their own do not share their memory, even on one machine. */
export function memoryLabels(): NodeLabels {
  const { bytes, cgroup } = cgroupLimit();
  return memoryCgroupLabels(bytes < totalmem() ? Bun.hash(cgroup).toString(36) : null);
}

/** The smallest limit from this process's cgroup up to the visible root; the outermost of equals. */
export function cgroupLimit(root = "/sys/fs/cgroup", own = "/proc/self/cgroup"): Limit {
  const limits = (tryReadFile(own) ?? "").split("\n").flatMap((line) => {
    const [, controllers = "", ...rest] = line.split(":");
    const path = rest.join(":");
    // cgroup v2 has a single, unnamed hierarchy.
    if (controllers === "") return limitsAlong(root, path, "memory.max");
    if (!controllers.split(",").includes("memory")) return [];
    return limitsAlong(join(root, "memory"), path, "memory.limit_in_bytes");
  });
  return limits.reduce((least, limit) => (limit.bytes < least.bytes ? limit : least), NO_LIMIT);
}

/** A container sees its own cgroup as the root, so parts of the path may not exist. */
function limitsAlong(root: string, cgroup: string, file: string): readonly Limit[] {
  const bytes = Number.parseInt(tryReadFile(join(root, cgroup, file)) ?? "", 10);
  const above = cgroup === "/" || cgroup === "" ? [] : limitsAlong(root, dirname(cgroup), file);
  return Number.isFinite(bytes) ? [...above, { bytes, cgroup }] : above;
}
