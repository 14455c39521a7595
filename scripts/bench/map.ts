import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { CpuMeter, processCpuMillis } from "./lab/cpu-meter.ts";
import type { Lab } from "./lab/lab.ts";
import { GNU_PARALLEL, installedPeers } from "./lab/map-peers.ts";
import { need } from "./lab/running-cluster.ts";
import { median, millis, rate, ratio, table } from "./lab/statistics.ts";
import { connectClient, nlCommand, run, type UpCluster, up } from "./lab/up-cluster.ts";
import type { BenchOptions } from "./options.ts";

const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 2000);
/** For the cases without a target, so that a round takes about a minute. */
const FEW_JOBS = Math.ceil(JOBS / 4);
/** The concurrency of three two-core nodes when each job reserves half a core. */
const SLOTS = 12;
const SLEEP_MILLIS = 100;
const POLL_MILLIS = 50;

type Case = {
  readonly name: string;
  readonly jobs: number;
  /** How long each job holds its slot without using a core. */
  readonly sleepMillis: number;
  /** Runs the jobs and returns the elapsed milliseconds. */
  readonly run: (jobs: number) => Promise<number>;
};

const PARTS = ["agents", "task hosts", "tasks", "client", "total"] as const;
type Cpu = Readonly<Record<(typeof PARTS)[number], number>>;
type Sample = { readonly perSecond: number; readonly cpuPerJob: Cpu };

/** Many short jobs on three nodes and with other tools, in interleaved rounds. */
export async function benchMap(lab: Lab, options: BenchOptions): Promise<void> {
  const meter = new CpuMeter(lab);
  const cluster = await up(lab, { name: "up", binary: options.binary, driver: "process" });
  const peers = (await installedPeers()).map(({ name, script }) => ({
    name,
    jobs: name === GNU_PARALLEL ? JOBS : FEW_JOBS,
    sleepMillis: 0,
    run: (jobs: number) => timeScript(script(jobs, SLOTS)),
  }));
  const cases = [...ownCases(lab, cluster, options.binary), ...peers].filter(
    ({ name }) => name === GNU_PARALLEL || name.includes(options.only ?? ""),
  );
  const samples = new Map<Case, Sample[]>(cases.map((one) => [one, []]));
  for (const one of cases) await one.run(Math.ceil(one.jobs / 4));
  for (let round = 0; round < options.rounds; round++) {
    for (const one of cases) {
      const before = cpuOf(cluster, meter);
      const perSecond = (one.jobs * 1000) / (await one.run(one.jobs));
      const after = cpuOf(cluster, meter);
      const parts = PARTS.map((part) => [part, (after[part] - before[part]) / one.jobs]);
      samples.get(one)?.push({ perSecond, cpuPerJob: Object.fromEntries(parts) as Cpu });
    }
  }
  console.log(
    `Up to ${JOBS} jobs, ${SLOTS} at a time; medians of ${options.rounds} rounds; CPU in ms per job`,
  );
  console.log(report(samples));
}

function ownCases(lab: Lab, cluster: UpCluster, binary: string | null): readonly Case[] {
  const nl = nlCommand(binary, "--data", cluster.root)
    .map((word) => `'${word}'`)
    .join(" ");
  const array = (flags: string, command: string, item: number) => (jobs: number) =>
    timeScript(
      `cd '${lab.directory}' && yes ${item} | head -n ${jobs} | ` +
        `${nl} map -j ${SLOTS} ${flags} -- ${command} >/dev/null`,
    );
  const separate = async (jobs: number): Promise<number> => {
    const file = join(lab.directory, "jobs.jsonl");
    writeFileSync(file, '{"command":["/bin/true"]}\n'.repeat(jobs));
    const from = performance.now();
    // Polling from the start would take a tenth of the machine.
    const waitForLast = `tail -n 1 | xargs ${nl} wait >/dev/null`;
    await timeScript(`${nl} submit -q --jsonl -f '${file}' | ${waitForLast}`);
    await allFinished(cluster);
    return performance.now() - from;
  };
  const instant = { jobs: JOBS, sleepMillis: 0 };
  const sleeping = { jobs: JOBS, sleepMillis: SLEEP_MILLIS };
  const seconds = SLEEP_MILLIS / 1000;
  return [
    { name: "nl map, sandboxed", ...instant, run: array("", "/bin/true", 1) },
    { name: "nl map --here", ...instant, run: array("--here", "/bin/true", 1) },
    { name: "nl submit --jsonl", jobs: FEW_JOBS, sleepMillis: 0, run: separate },
    { name: `nl map, sleep ${seconds}`, ...sleeping, run: array("", "sleep", seconds) },
  ];
}

async function timeScript(script: string): Promise<number> {
  const ran = await run(["sh", "-c", script], 600_000);
  if (ran.exitCode !== 0) throw new Error(`${script} failed (${ran.exitCode}):\n${ran.output}`);
  return Number(ran.output.split("\n").at(-1)) || ran.millis;
}

async function allFinished(cluster: UpCluster): Promise<void> {
  const client = connectClient(cluster);
  try {
    for (;;) {
      const {
        pending = 0,
        assigned = 0,
        running = 0,
        failed = 0,
      } = need(await client.getStatus()).counts ?? {};
      if (failed > 0) throw new Error(`${failed} jobs failed`);
      if (pending + assigned + running === 0) return;
      await Bun.sleep(POLL_MILLIS);
    }
  } finally {
    client.close();
  }
}

function cpuOf({ nodes }: UpCluster, meter: CpuMeter): Cpu {
  const sum = (of: (node: UpCluster["nodes"][number]) => number): number =>
    nodes.reduce((total, node) => total + of(node), 0);
  const agents = sum(({ agent }) => processCpuMillis(agent));
  const hosts = sum(({ host }) => processCpuMillis(host));
  const hostTrees = sum(({ host }) => meter.hostTreeMillis(host));
  const started = meter.startedMillis();
  return {
    agents,
    "task hosts": hosts,
    tasks: hostTrees - hosts,
    client: started - agents,
    total: started + hostTrees,
  };
}

function report(samples: ReadonlyMap<Case, readonly Sample[]>): string {
  const parallel = [...samples].find(([{ name }]) => name === GNU_PARALLEL)?.[1] ?? [];
  const rows = [...samples].map(([{ name, sleepMillis }, rounds]) => {
    const perSecond = median(rounds.map((one) => one.perSecond));
    const ratios = rounds.map((one, at) => one.perSecond / (parallel[at]?.perSecond ?? Number.NaN));
    const busy = `${((perSecond * sleepMillis) / 10 / SLOTS).toFixed(1)} % busy`;
    const cpu = PARTS.map((part) =>
      name.startsWith("nl ") || part === "total"
        ? millis(median(rounds.map(({ cpuPerJob }) => cpuPerJob[part])))
        : "",
    );
    return [name, rate(perSecond), sleepMillis > 0 ? busy : ratio(median(ratios)), ...cpu];
  });
  return table([["", "jobs/s", "to parallel", ...PARTS], ...rows]);
}
