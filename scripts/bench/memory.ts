import { usageOf, watchIdle } from "./idle.ts";
import type { Lab } from "./lab/lab.ts";
import { table } from "./lab/statistics.ts";
import { nlCommand, run, type UpCluster, up } from "./lab/up-cluster.ts";
import type { BenchOptions } from "./options.ts";

type Sample = {
  readonly name: string;
  readonly agentBytes: readonly number[];
  readonly hostBytes: readonly number[];
  /** Of one core, for all agents and task hosts; null if the cluster was not idle. */
  readonly cpuShare: number | null;
};

const ITEMS = Number(process.env["NL_BENCH_JOBS"] ?? 20_000);
const COMMAND_MILLIS_MAX = 3_600_000;
const IDLE_SECONDS = 120;
/** CPU time is measured in this last part of an idle period. */
const WATCH_SECONDS = 30;
const MEGABYTE = 1024 * 1024;

const AGENT_MEGABYTES_MAX = 200;
const GROWTH_MAX = 0.1;

/** The memory of a local cluster two minutes after a map with output, and after a second one. */
export async function benchMemory(lab: Lab, { binary }: BenchOptions): Promise<void> {
  const cluster = await up(lab, { name: "up", binary, driver: "process" });
  const nl = nlCommand(binary, "--data", cluster.root);

  const fresh = await sampleAfterIdle("idle", cluster);
  await mapItems(nl, "first");
  const firstPeak = sample(`end of ${ITEMS} items`, cluster);
  const first = await sampleAfterIdle("idle", cluster);
  await mapItems(nl, "second");
  const secondPeak = sample(`end of ${ITEMS} more`, cluster);
  await output([...nl, "rm", "--yes", "--name", "second"]);
  const second = await sampleAfterIdle("removed, idle", cluster);

  console.log(report(cluster, [fresh, firstPeak, first, secondPeak, second]));
  console.log(`\n${verdict(first, second)}`);
}

async function mapItems(nl: readonly string[], name: string): Promise<void> {
  const map = [...nl, "map", "--name", name, "--", "/bin/echo"];
  const printed = await output(["sh", "-c", `seq ${ITEMS} | "$@"`, "sh", ...map]);
  const count = new Set(printed.match(/^\d+$/gm)).size;
  if (count !== ITEMS) throw new Error(`the ${name} map printed ${count} of ${ITEMS} items`);
}

async function output(argv: readonly string[]): Promise<string> {
  const ran = await run(argv, COMMAND_MILLIS_MAX);
  if (ran.exitCode === 0) return ran.output;
  throw new Error(`${argv.join(" ")} failed (${ran.exitCode}):\n${ran.output.slice(-2000)}`);
}

async function sampleAfterIdle(name: string, cluster: UpCluster): Promise<Sample> {
  await Bun.sleep((IDLE_SECONDS - WATCH_SECONDS) * 1000);
  const pids = cluster.nodes.flatMap(({ agent, host }) => [agent, host]);
  const watched = await watchIdle(pids, WATCH_SECONDS);
  const cpuShare = watched.reduce((sum, one) => sum + one.cpuShare, 0);
  return { ...sample(`${name} for ${IDLE_SECONDS} s`, cluster), cpuShare };
}

function sample(name: string, { nodes }: UpCluster): Sample {
  console.error(`  ${name}`);
  return {
    name,
    agentBytes: nodes.map(({ agent }) => usageOf(agent).anonymousBytes),
    hostBytes: nodes.map(({ host }) => usageOf(host).anonymousBytes),
    cpuShare: null,
  };
}

function report({ nodes }: UpCluster, samples: readonly Sample[]): string {
  const columns = ["agent", "host"].flatMap((kind) => nodes.map(({ id }) => `${kind} ${id}`));
  const rows = samples.map(({ name, agentBytes, hostBytes, cpuShare }) => [
    name,
    ...[...agentBytes, ...hostBytes].map((bytes) => (bytes / MEGABYTE).toFixed(0)),
    cpuShare === null ? "" : `${(cpuShare * 100).toFixed(1)} %`,
  ]);
  return table([["anonymous memory in MB", ...columns, "CPU of all"], ...rows]);
}

function verdict(first: Sample, second: Sample): string {
  const megabytes = Math.max(...first.agentBytes) / MEGABYTE;
  const growth = Math.max(
    ...second.agentBytes.map((bytes, at) => bytes / (first.agentBytes[at] ?? Number.NaN) - 1),
  );
  const holds = (isMet: boolean): string => (isMet ? "yes" : "NO");
  return table([
    ["figure", "value", "wanted", "holds"],
    [
      "largest agent after the first map",
      `${megabytes.toFixed(0)} MB`,
      `≤ ${AGENT_MEGABYTES_MAX} MB`,
      holds(megabytes <= AGENT_MEGABYTES_MAX),
    ],
    [
      "largest growth after the second",
      `${(growth * 100).toFixed(1)} %`,
      `≤ ${GROWTH_MAX * 100} %`,
      holds(growth <= GROWTH_MAX),
    ],
  ]);
}
