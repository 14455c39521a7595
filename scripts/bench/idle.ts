import { readFileSync } from "node:fs";
import { processCpuMillis } from "./lab/cpu-time.ts";

export type Usage = { readonly anonymousBytes: number; readonly cpuMillis: number };

/**
 * The anonymous memory and CPU time so far of a process, from /proc; Linux only. RSS would add the
 * pages of the executable, which all processes share and the kernel can reclaim.
 */
export function usageOf(pid: number): Usage {
  const status = readFileSync(`/proc/${pid}/status`, "latin1");
  const kilobytes = Number(/^RssAnon:\s+(\d+) kB$/m.exec(status)?.[1] ?? Number.NaN);
  return { anonymousBytes: kilobytes * 1024, cpuMillis: processCpuMillis(pid) };
}

/** The share of one core that a process uses over the next `seconds`, with its memory at the end. */
export async function watchIdle(
  pids: readonly number[],
  seconds: number,
): Promise<readonly { readonly anonymousBytes: number; readonly cpuShare: number }[]> {
  const before = pids.map(usageOf);
  const from = performance.now();
  await Bun.sleep(seconds * 1000);
  const elapsed = performance.now() - from;
  return pids.map((pid, at) => {
    const { anonymousBytes, cpuMillis } = usageOf(pid);
    return { anonymousBytes, cpuShare: (cpuMillis - (before[at]?.cpuMillis ?? 0)) / elapsed };
  });
}
