import { basename } from "node:path";
import { usageOf } from "./idle.ts";
import { CpuMeter, processCpuMillis } from "./lab/cpu-meter.ts";
import type { Lab } from "./lab/lab.ts";
import {
  baselineOf,
  CHAIN,
  JOBS,
  type MapCase,
  mapCases,
  OUTPUT_MAP,
  type Runner,
  SEPARATE_JOBS,
  SILENT_MAP,
  SLOTS,
} from "./lab/map-cases.ts";
import { gnuParallel, hyperQueue, isInstalled } from "./lab/map-peers.ts";
import { median, millis, rate, ratio, table } from "./lab/statistics.ts";
import { type TargetResult, targetTable } from "./lab/targets.ts";
import type { UpCluster } from "./lab/up-cluster.ts";
import { type BenchOptions, isSelected } from "./options.ts";

const PARTS = ["agents", "task hosts", "tasks", "client", "total"] as const;
type Cpu = Readonly<Record<(typeof PARTS)[number], number>>;
type Sample = { readonly perSecond: number; readonly cpuPerJob: Cpu };
type Row = MapCase & Runner & { readonly samples: Sample[] };

/** The least ratio of one row's rate to another's. */
type Target = {
  readonly name: string;
  readonly reference: string;
  readonly least: number;
  readonly isAim?: true;
};

const TARGETS: readonly Target[] = [
  { name: OUTPUT_MAP, reference: SILENT_MAP, least: 0.8 },
  { name: OUTPUT_MAP, reference: gnuParallel("output").name, least: 1.1 },
  { name: OUTPUT_MAP, reference: hyperQueue("output").name, least: 1, isAim: true },
  { name: SEPARATE_JOBS, reference: gnuParallel("silent").name, least: 0.8, isAim: true },
  { name: CHAIN, reference: hyperQueue("silent", "chain").name, least: 2.5, isAim: true },
  ...[OUTPUT_MAP, SEPARATE_JOBS, CHAIN].map((name) => ({
    name,
    reference: baselineOf(name),
    least: 1,
  })),
];

/** Of the CPU time of separate jobs to that of 1.3.0, which gives each a new sandbox. */
const SEPARATE_CPU_RATIO_MAX = 0.8;

/** Many short jobs on three nodes and with other tools, in interleaved rounds. */
export async function benchMap(lab: Lab, options: BenchOptions): Promise<void> {
  const meter = new CpuMeter(lab);
  const rows = await openRows(lab, options);
  const clusters = [...new Set(rows.flatMap(({ cluster }) => cluster ?? []))];
  const memory = [["at the start", ...clusters.map(agentMegabytes)]];
  for (let round = 1; round <= options.rounds; round++) {
    for (const row of rows) row.samples.push(await measure(row, { clusters, meter }));
    memory.push([`after round ${round}`, ...clusters.map(agentMegabytes)]);
  }
  console.log(
    `Up to ${JOBS} jobs, ${SLOTS} at a time; medians of ${options.rounds} rounds; CPU in ms per job`,
  );
  console.log(rateTable(rows));
  const names = clusters.map(({ root }) => basename(root));
  if (clusters.length > 0)
    console.log(`\n${table([["agents' anonymous memory in MB", ...names], ...memory])}`);
  const targets = [...checkTargets(rows), ...checkSeparateCpu(rows)];
  if (targets.length > 0) console.log(`\n${targetTable(targets)}`);
}

/** The selected cases that can run here, and GNU parallel with their workloads. */
async function openRows(lab: Lab, options: BenchOptions): Promise<readonly Row[]> {
  const all = mapCases(lab, options);
  const unknown = options.only.find((text) => !all.some(({ name }) => name.includes(text)));
  if (unknown !== undefined) {
    throw new Error(`no row contains "${unknown}": ${all.map(({ name }) => name).join("; ")}`);
  }
  const selected = all.filter(({ name }) => isSelected(options, name));
  const names = selected.flatMap(({ name, workload }) => [name, gnuParallel(workload).name]);
  const rows: Row[] = [];
  for (const one of all.filter(({ name }) => names.includes(name))) {
    const canRun = one.probe === undefined || (await isInstalled(one.probe));
    if (canRun) rows.push({ ...one, ...(await one.open()), samples: [] });
    else console.log(`! ${one.name}: not installed, skipped`);
  }
  return rows;
}

type Meters = { readonly clusters: readonly UpCluster[]; readonly meter: CpuMeter };

async function measure({ cluster, jobs, run }: Row, meters: Meters): Promise<Sample> {
  // In every round, or the first row of a cluster would alone pay for the end of its idle time.
  await run(Math.ceil(jobs / 4));
  const before = readCpu(cluster, meters);
  const perSecond = (jobs * 1000) / (await run(jobs));
  const after = readCpu(cluster, meters);
  const parts = PARTS.map((part) => [part, (after[part] - before[part]) / jobs]);
  return { perSecond, cpuPerJob: Object.fromEntries(parts) as Cpu };
}

/** Leaves out the idle clusters, and the Docker daemon with its containers. */
function readCpu(cluster: UpCluster | null, { clusters, meter }: Meters): Cpu {
  const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
  const agentsMillis = (nodes: UpCluster["nodes"]): number =>
    sum(nodes.map(({ agent }) => processCpuMillis(agent)));
  const nodes = cluster?.nodes ?? [];
  const agents = agentsMillis(nodes);
  const hosts = sum(nodes.map(({ host }) => processCpuMillis(host)));
  const hostTrees = sum(nodes.map(({ host }) => meter.hostTreeMillis(host)));
  const client = meter.startedMillis() - agentsMillis(clusters.flatMap((one) => one.nodes));
  const total = agents + hostTrees + client;
  return { agents, "task hosts": hosts, tasks: hostTrees - hosts, client, total };
}

const agentMegabytes = ({ nodes }: UpCluster): string =>
  nodes.map(({ agent }) => Math.round(usageOf(agent).anonymousBytes / 2 ** 20)).join(", ");

function rateTable(rows: readonly Row[]): string {
  const lines = rows.map(({ name, workload, sleepMillis = 0, cluster, samples }) => {
    const perSecond = median(samples.map((one) => one.perSecond));
    const toParallel = median(roundRatios(rows, name, gnuParallel(workload).name));
    const busy = `${((perSecond * sleepMillis) / 10 / SLOTS).toFixed(1)} % busy`;
    const cpu = PARTS.map((part) =>
      cluster !== null || part === "total"
        ? millis(median(samples.map(({ cpuPerJob }) => cpuPerJob[part])))
        : "",
    );
    return [name, rate(perSecond), sleepMillis > 0 ? busy : ratio(toParallel), ...cpu];
  });
  return table([["", "jobs/s", "to parallel", ...PARTS], ...lines]);
}

function checkTargets(rows: readonly Row[]): readonly TargetResult[] {
  return TARGETS.flatMap(({ name, reference, least, isAim }) => {
    const ratios = roundRatios(rows, name, reference);
    if (ratios.length === 0) return [];
    return {
      name: `${name} / ${reference}`,
      value: `${ratio(median(ratios))} (${ratios.map(ratio).join(", ")})`,
      target: `${isAim ? "aim: " : ""}≥ ${least}`,
      holds: median(ratios) >= least,
    };
  });
}

function checkSeparateCpu(rows: readonly Row[]): readonly TargetResult[] {
  const pairs = roundPairs(rows, SEPARATE_JOBS, baselineOf(SEPARATE_JOBS));
  const ratios = pairs.map(([own, other]) => own.cpuPerJob.total / other.cpuPerJob.total);
  if (!ratios.some(Number.isFinite)) return [];
  const result = {
    name: `CPU time of ${SEPARATE_JOBS} / baseline`,
    value: `${ratio(median(ratios))} (${ratios.map(ratio).join(", ")})`,
    target: `≤ ${SEPARATE_CPU_RATIO_MAX}`,
    holds: median(ratios) <= SEPARATE_CPU_RATIO_MAX,
  };
  return [result];
}

const roundRatios = (rows: readonly Row[], name: string, reference: string): readonly number[] =>
  roundPairs(rows, name, reference).map(([own, other]) => own.perSecond / other.perSecond);

/** The samples of two rows in each round; empty unless both ran. */
function roundPairs(
  rows: readonly Row[],
  name: string,
  reference: string,
): readonly (readonly [Sample, Sample])[] {
  const [own = [], other = []] = [name, reference].map(
    (wanted) => rows.find((row) => row.name === wanted)?.samples,
  );
  return own.flatMap((sample, round) => {
    const compared = other[round];
    return compared === undefined ? [] : [[sample, compared] as const];
  });
}
