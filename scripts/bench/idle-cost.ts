import { measurePending } from "./heap.ts";
import { watchIdle } from "./idle.ts";
import type { Lab } from "./lab/lab.ts";
import { type TargetResult, targetTable } from "./lab/targets.ts";
import { up } from "./lab/up-cluster.ts";
import type { BenchOptions } from "./options.ts";
import { buildCurrent } from "./release.ts";

const IDLE_SECONDS = 20;
/** Long enough for registration. JIT compilation of idle code takes minutes and is included. */
const SETTLE_MILLIS = 20_000;
const PENDING_JOBS = 100_000;

const AGENT_MEGABYTES_MAX = 75;
const HOST_MEGABYTES_MAX = 35;
const IDLE_SHARE_MAX = 0.015;
const PENDING_BYTES_MAX = 500;

/** The cost of an idle node, measured with the built binary, and of a pending job. */
export async function benchIdle(lab: Lab, options: BenchOptions): Promise<void> {
  const idle = await idleFigures(lab, await buildCurrent(lab, options));
  const pending = [await pendingFigure(lab, false), await pendingFigure(lab, true)];
  console.log(targetTable([...idle, ...pending]));
}

async function idleFigures(lab: Lab, binary: string): Promise<readonly TargetResult[]> {
  const cluster = await up(lab, { name: "idle", binary, driver: "auto" });
  await Bun.sleep(SETTLE_MILLIS);
  const pids = cluster.nodes.flatMap(({ agent, host }) => [agent, host]);
  const watched = await watchIdle(pids, IDLE_SECONDS);
  await cluster.down();
  const agents = watched.filter((_, at) => at % 2 === 0);
  const hosts = watched.filter((_, at) => at % 2 === 1);
  const megabytes = (all: typeof watched): number =>
    Math.max(...all.map(({ anonymousBytes }) => anonymousBytes)) / 1024 / 1024;
  const share = Math.max(
    ...agents.map(({ cpuShare }, at) => cpuShare + (hosts[at]?.cpuShare ?? 0)),
  );
  return [
    atMost("idle agent, anonymous memory (largest of 3)", megabytes(agents), AGENT_MEGABYTES_MAX),
    atMost("idle task host, anonymous memory (largest of 3)", megabytes(hosts), HOST_MEGABYTES_MAX),
    {
      name: `both, CPU over ${IDLE_SECONDS} s (busiest of 3)`,
      value: `${(share * 100).toFixed(2)} % of a core`,
      target: `≤ ${IDLE_SHARE_MAX * 100} %`,
      holds: share <= IDLE_SHARE_MAX,
    },
  ];
}

const atMost = (name: string, value: number, most: number): TargetResult => ({
  name,
  value: `${value.toFixed(0)} MB`,
  target: `≤ ${most} MB`,
  holds: value <= most,
});

async function pendingFigure(lab: Lab, distinct: boolean): Promise<TargetResult> {
  const cost = await measurePending(lab, { jobs: PENDING_JOBS, distinct });
  const rss = `RSS ${Math.round(cost.rssBytesPerJob)} B`;
  return {
    name: `a pending job at 100 k${distinct ? ", every spec distinct" : ""}`,
    value: `${Math.round(cost.heapBytesPerJob)} B of heap (${rss})`,
    // The target applies to jobs that share a spec.
    target: distinct ? "" : `≤ ${PENDING_BYTES_MAX} B`,
    holds: cost.heapBytesPerJob <= PENDING_BYTES_MAX,
  };
}
