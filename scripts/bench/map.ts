import { basename } from "node:path";
import { usageOf } from "./idle.ts";
import { CpuMeter, hostTreeMillis, processCpuMillis } from "./lab/cpu-meter.ts";
import type { Lab } from "./lab/lab.ts";
import {
  baselineOf,
  CHAIN,
  JOBS,
  type MapCase,
  mapCases,
  OUTPUT_MAP,
  OUTPUTS_MAP,
  type Runner,
  SEPARATE_JOBS,
  SILENT_MAP,
  SLOTS,
} from "./lab/map-cases.ts";
import { gnuParallel, hyperQueue, isInstalled } from "./lab/map-peers.ts";
import { median, millis, rate, ratio, table } from "./lab/statistics.ts";
import { requireTargets, type TargetResult, targetTable } from "./lab/targets.ts";
import type { UpCluster } from "./lab/up-cluster.ts";
import { type BenchOptions, isSelected } from "./options.ts";
import { checkWaits, NEXT_TO_MAP } from "./waits-next-to-map.ts";

const PARTS = ["agents", "task hosts", "tasks", "client", "total"] as const;
type Cpu = Readonly<Record<(typeof PARTS)[number], number>>;
type Sample = { readonly perSecond: number; readonly cpuPerJob: Cpu };
type Row = MapCase & Runner & { readonly samples: Sample[] };

/** The least ratio of one row's rate to another's. Missing an aim does not fail the run. */
type Target = {
  readonly name: string;
  readonly reference: string;
  readonly least: number;
  readonly isAim?: true;
};

const TARGETS: readonly Target[] = [
  { name: OUTPUT_MAP, reference: hyperQueue("output").name, least: 1.25 },
  { name: OUTPUT_MAP, reference: hyperQueue("output").name, least: 2, isAim: true },
  { name: OUTPUT_MAP, reference: SILENT_MAP, least: 0.8, isAim: true },
  { name: SEPARATE_JOBS, reference: gnuParallel("silent").name, least: 1.5, isAim: true },
  { name: OUTPUTS_MAP, reference: gnuParallel("silent").name, least: 1.5, isAim: true },
  { name: CHAIN, reference: hyperQueue("silent", "chain").name, least: 2.5, isAim: true },
  ...[OUTPUT_MAP, SEPARATE_JOBS, CHAIN].map((name) => ({
    name,
    reference: baselineOf(name),
    least: 1,
    isAim: true as const,
  })),
];

/** Many short jobs on three nodes and with other tools, in interleaved rounds. */
export async function benchMap(lab: Lab, options: BenchOptions): Promise<void> {
  const meter = new CpuMeter(lab);
  const { cases, openBuilds } = mapCases(lab, options);
  const rows = await openRows(cases, options);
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
  const aims = checkTargets(
    rows,
    TARGETS.filter(({ isAim }) => isAim),
  );
  const required = checkTargets(
    rows,
    TARGETS.filter(({ isAim }) => !isAim),
  );
  if (aims.length > 0) console.log(`\n${targetTable(aims)}`);
  const isCompared = options.baseline !== null && isSelected(options, NEXT_TO_MAP);
  const waits = isCompared ? await checkWaits(await openBuilds(), options.rounds) : [];
  requireTargets([...required, ...waits]);
}

/** The selected cases that can run here, with GNU parallel and the references that they must reach. */
async function openRows(all: readonly MapCase[], options: BenchOptions): Promise<readonly Row[]> {
  const known = [...all.map(({ name }) => name), NEXT_TO_MAP];
  const unknown = options.only.find((text) => !known.some((name) => name.includes(text)));
  if (unknown !== undefined) {
    throw new Error(`no row contains "${unknown}": ${known.join("; ")}`);
  }
  const selected = all.filter(({ name }) => isSelected(options, name));
  const names = selected.flatMap(({ name, workload }) => [name, gnuParallel(workload).name]);
  const needed = TARGETS.flatMap((one) =>
    !one.isAim && names.includes(one.name) ? one.reference : [],
  );
  const rows: Row[] = [];
  for (const one of all.filter(({ name }) => names.includes(name) || needed.includes(name))) {
    const canRun = one.probe === undefined || (await isInstalled(one.probe));
    if (canRun) rows.push({ ...one, ...(await one.open()), samples: [] });
    else if (needed.includes(one.name))
      throw new Error(
        `${one.name}: not installed, so a target cannot be checked: see scripts/bench/README.md`,
      );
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
  const hostTrees = sum(nodes.map(({ host }) => hostTreeMillis(host)));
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

function checkTargets(rows: readonly Row[], targets: readonly Target[]): readonly TargetResult[] {
  return targets.flatMap(({ name, reference, least, isAim }) => {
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

/** The ratio of the rates of two rows in each round; empty unless both ran. */
function roundRatios(rows: readonly Row[], name: string, reference: string): readonly number[] {
  const [own = [], other = []] = [name, reference].map(
    (wanted) => rows.find((row) => row.name === wanted)?.samples,
  );
  return own.flatMap((sample, round) => {
    const compared = other[round];
    return compared === undefined ? [] : sample.perSecond / compared.perSecond;
  });
}
