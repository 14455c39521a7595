import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { servingHostPid } from "../../engine/task-host/server/task-host-file.ts";
import type { TestCluster } from "./test-cluster.ts";
import type { TestNode } from "./test-node.ts";

const PERIOD_MILLIS = 5_000;
/** A process that waits for a CPU for this share of a period may not renew its lease in time. */
const WAITING_SHARE_MAX = 0.7;

/**
 * Records when the test's machine starves an agent or a task host: a fault that the seed did not plan.
 * Task hosts are in the cgroup of nl, so they can starve while the agents do not.
 */
export function watchOverload({ nodes, history }: TestCluster): void {
  let before = new Map<number, number>();
  setInterval(() => {
    const pids = nodes.flatMap((node) => [...node.agents(), ...servingHosts(node)]);
    const now = new Map(pids.map((pid) => [pid, waitedMillis(pid)]));
    const waits = [...now].map(([pid, millis]) => millis - (before.get(pid) ?? 0));
    if (Math.max(...waits) > PERIOD_MILLIS * WAITING_SHARE_MAX)
      history.record({ kind: "overload" });
    before = now;
  }, PERIOD_MILLIS);
}

/** From their files, because a search of all processes blocks for seconds on a busy machine. */
function servingHosts({ directory }: TestNode): readonly number[] {
  return (existsSync(directory) ? readdirSync(directory) : [])
    .filter((name) => name.startsWith("tasks"))
    .flatMap((name) => servingHostPid(join(directory, name)) ?? []);
}

/** The time that the kernel has kept the process's main thread runnable without running it. */
function waitedMillis(pid: number): number {
  try {
    return Number(readFileSync(`/proc/${pid}/schedstat`, "utf8").split(" ")[1]) / 1_000_000;
  } catch {
    return 0; // The process has exited, or the kernel keeps no such statistics.
  }
}
