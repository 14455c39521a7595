import { availableParallelism } from "node:os";
import type { ReadLocalUsage, TaskUsageReader } from "../model/usage/local-usage.ts";
import { measureFreeBytes } from "../storage/disk/free-space.ts";
import { tryReadFile } from "../storage/small-files/try-read-file.ts";
import { memoryUsedBytes } from "./machine-memory.ts";

type NodeDisk = { readonly directory: string; readonly storeLimitBytes: () => number | null };

type CpuTicks = { readonly busy: number; readonly all: number; readonly atMillis: number };

/** CPU use is the average since an earlier reading, which must be within these ages. */
const WINDOW_MILLIS_MIN = 200;
const WINDOW_MILLIS_MAX = 30_000;

/** Measures this machine on demand, and the disk of a node if one is given. */
export function localUsageReader(host: TaskUsageReader, node?: NodeDisk): ReadLocalUsage {
  let previous: CpuTicks | null = null;
  const cpuUsedMillis = async (): Promise<number | undefined> => {
    if (previous === null || ageMillis(previous) > WINDOW_MILLIS_MAX) previous = cpuTicks();
    const from = previous;
    if (from === null) return undefined;
    await Bun.sleep(Math.max(0, WINDOW_MILLIS_MIN - ageMillis(from)));
    const to = cpuTicks();
    previous = to;
    if (to === null || to.all <= from.all) return undefined;
    const share = Math.max(0, to.busy - from.busy) / (to.all - from.all);
    return Math.round(Math.min(1, share) * availableParallelism() * 1000);
  };
  return async () => {
    const [cpu, tasks] = await Promise.all([cpuUsedMillis(), host.readUsage()]);
    const diskFreeBytes = (node && measureFreeBytes(node.directory)) ?? undefined;
    const storeLimitBytes = node?.storeLimitBytes() ?? undefined;
    return {
      cpuUsedMillis: cpu,
      memoryUsedBytes: memoryUsedBytes(),
      diskFreeBytes,
      storeLimitBytes,
      tasks,
    };
  };
}

const ageMillis = ({ atMillis }: CpuTicks): number => performance.now() - atMillis;

/** The first line of `/proc/stat`; null on a system without it. */
function cpuTicks(): CpuTicks | null {
  const [line] = tryReadFile("/proc/stat", "latin1")?.split("\n", 1) ?? [];
  if (line === undefined) return null;
  // The guest times that follow are already part of the user time.
  const ticks = line.split(/\s+/).slice(1, 9).map(Number);
  const [, , , idle = 0, ioWait = 0] = ticks;
  const all = ticks.reduce((sum, one) => sum + one, 0);
  return { busy: all - idle - ioWait, all, atMillis: performance.now() };
}
