import { join } from "node:path";
import { buildRelease, LAST_RELEASE, type Release } from "../../tests/cluster/harness/old-build.ts";
import { DATA_ROWS } from "./data.ts";
import { processCpuMillis } from "./lab/cpu-meter.ts";
import type { Lab } from "./lab/lab.ts";
import { DOCKER_ROWS, SHORT_JOB_ROWS } from "./lab/map-cases.ts";
import { need } from "./lab/running-cluster.ts";
import { median, millis, ratio, table } from "./lab/statistics.ts";
import { type Build, type Side, startCluster, type TimedRow, timeScript } from "./lab/timed-row.ts";
import { connectClient, type UpCluster } from "./lab/up-cluster.ts";
import { verdictOf } from "./lab/verdict.ts";
import { type BenchOptions, isSelected } from "./options.ts";
import { SUBMISSION_NAMES, startSubmissions } from "./submit.ts";

/** Rows that share a fresh cluster of each build. */
type Group = {
  readonly names: readonly string[];
  readonly start: (lab: Lab, build: Build) => Promise<Side>;
};

export type Pair<T> = { readonly current: T; readonly released: T };
type Row = { readonly name: string; readonly rounds: Pair<number>[] };

const GROUPS: readonly Group[] = [
  commandGroup(SHORT_JOB_ROWS, "process"),
  commandGroup(DATA_ROWS, "process"),
  commandGroup(DOCKER_ROWS, "docker"),
  { names: SUBMISSION_NAMES, start: startSubmissions },
];

const IDLE_POLL_MILLIS = 200;
const IDLE_POLLS_MAX = 15;
/** Of all processes in one poll: a fifth of a core. */
const IDLE_CPU_MILLIS = 40;

/** Times every row with this build and the last release, and fails if one has become slower. */
export async function benchRelease(lab: Lab, options: BenchOptions): Promise<void> {
  const groups = GROUPS.map(({ names, start }) => ({
    names: names.filter((name) => isSelected(options, name)),
    start,
  })).filter(({ names }) => names.length > 0);
  if (groups.length === 0) {
    throw new Error(`no row is selected: ${GROUPS.flatMap(({ names }) => names).join("; ")}`);
  }
  if (options.rounds < 2) throw new Error("noise cannot be measured with fewer than two rounds");
  const binaries = await buildBoth(lab, options);
  const rows: Row[] = [];
  for (const [at, { names, start }] of groups.entries()) {
    const current = await start(lab, { name: `current-${at}`, binary: binaries.current });
    const released = await start(lab, { name: `released-${at}`, binary: binaries.released });
    rows.push(...(await measureGroup(names, { current, released }, options.rounds)));
    await current.close();
    await released.close();
  }
  console.log(resultTable(rows));
  const slower = rows.filter((row) => rowVerdict(row).isSlower).map(({ name }) => name);
  if (slower.length > 0) throw new Error(`slower than the last release: ${slower.join("; ")}`);
}

/** The driver is the default on a machine with or without Docker. No other setting is changed. */
function commandGroup(rows: readonly TimedRow[], driver: "process" | "docker"): Group {
  const start: Group["start"] = async (lab, build) => {
    const nl = await startCluster(lab, { ...build, driver });
    await leadFromFirstNode(nl.cluster);
    return {
      pids: nl.cluster.nodes.flatMap(({ agent, host }) => [agent, host]),
      time: async (name) => (await rows.find((row) => row.name === name)?.time(nl)) ?? Number.NaN,
      close: nl.cluster.down,
    };
  };
  return { names: rows.map(({ name }) => name), start };
}

/**
 * The leader decides which nodes get an upload, and so whether the job's node must fetch it. With
 * different leaders, the two clusters would do different work in every round.
 */
export async function leadFromFirstNode(cluster: UpCluster): Promise<void> {
  const client = connectClient(cluster);
  try {
    const first = cluster.nodes[0]?.id ?? "";
    if (need(await client.getStatus()).leaderId !== first) need(await client.transferLeader(first));
  } finally {
    client.close();
  }
}

/** Both sides are binaries, because the source starts more slowly. */
export async function buildBoth(
  lab: Lab,
  options: BenchOptions,
  release: Release = LAST_RELEASE,
): Promise<Pair<string>> {
  const current = await buildCurrent(lab, options);
  const released =
    options.baseline ?? (await buildRelease(release, join(lab.directory, "released")));
  return { current, released };
}

export async function buildCurrent(lab: Lab, { binary }: BenchOptions): Promise<string> {
  if (binary !== null) return binary;
  const [built, script] = [join(lab.directory, "nl"), join(import.meta.dir, "..", "build.ts")];
  await timeScript(`'${process.execPath}' '${script}' '${built}'`);
  return built;
}

/** A row that may be slower gets twice the rounds, which narrows its noise. */
async function measureGroup(
  names: readonly string[],
  sides: Pair<Side>,
  rounds: number,
): Promise<readonly Row[]> {
  const rows = names.map((name): Row => ({ name, rounds: [] }));
  console.error(`warming up: ${names.join("; ")}`);
  for (const row of rows) await measurePair(row, sides);
  const measure = async (some: readonly Row[]): Promise<void> => {
    for (let round = 0; round < rounds; round++) {
      for (const row of some) {
        const pair = await measurePair(row, sides);
        row.rounds.push(pair);
        console.error(`  ${row.name}: ${millis(pair.current)} ms, was ${millis(pair.released)}`);
      }
    }
  };
  await measure(rows);
  await measure(rows.filter(mayBeSlower));
  return rows;
}

/** The order alternates, so that a drift of the machine's speed favours neither build. */
async function measurePair({ name, rounds }: Row, sides: Pair<Side>): Promise<Pair<number>> {
  const time = async (side: Side): Promise<number> => {
    await untilIdle([...sides.current.pids, ...sides.released.pids]);
    return side.time(name);
  };
  const early = rounds.length % 2 === 0 ? await time(sides.released) : null;
  const current = await time(sides.current);
  return { current, released: early ?? (await time(sides.released)) };
}

/** Otherwise one build would pay for the cleanup of the other. */
export async function untilIdle(pids: readonly number[]): Promise<void> {
  const used = (): number => pids.reduce((sum, pid) => sum + processCpuMillis(pid), 0);
  for (let poll = 0; poll < IDLE_POLLS_MAX; poll++) {
    const before = used();
    await Bun.sleep(IDLE_POLL_MILLIS);
    if (used() - before <= IDLE_CPU_MILLIS) return;
  }
}

const rowVerdict = ({ rounds }: Row) =>
  verdictOf(rounds.map(({ current, released }) => current / released));

/** Slower by at least a third of the noise. */
function mayBeSlower(row: Row): boolean {
  const verdict = rowVerdict(row);
  return verdict.ratio > Math.cbrt(verdict.noise);
}

function resultTable(rows: readonly Row[]): string {
  const lines = rows.map((row) => {
    const verdict = rowVerdict(row);
    return [
      row.name,
      `${row.rounds.length}`,
      millis(median(row.rounds.map(({ released }) => released))),
      millis(median(row.rounds.map(({ current }) => current))),
      ratio(verdict.ratio),
      `${Math.round((verdict.noise - 1) * 100)} %`,
      verdict.isSlower ? "SLOWER" : "ok",
    ];
  });
  return table([["", "rounds", "release, ms", "now, ms", "time ratio", "noise", ""], ...lines]);
}
