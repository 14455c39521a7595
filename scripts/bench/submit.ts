import { loadavg } from "node:os";
import { JobsService } from "../../proto/gen/nl/v1/jobs.ts";
import { etcdBinary, PUT_PATH, startEtcd } from "./lab/etcd-cluster.ts";
import type { Lab } from "./lab/lab.ts";
import { type Load, LoadGenerator, type LoadResult } from "./lab/load.ts";
import { fetchStatus, startNl } from "./lab/nl-cluster.ts";
import { createPayload } from "./lab/payload.ts";
import type { RunningCluster } from "./lab/running-cluster.ts";
import { median, millis, rate, ratio, table } from "./lab/statistics.ts";
import type { Build, Side } from "./lab/timed-row.ts";
import { type BenchOptions, isSelected } from "./options.ts";

type Case = {
  readonly name: string;
  readonly nl: Load;
  /** Null if etcd has no equivalent; the case is then compared with etcd's best unary rate. */
  readonly etcd: Load | null;
};

const ALONE: Case = {
  name: "1 client, unary",
  nl: { kind: "call", path: JobsService.submitJob.path, inFlight: 1 },
  etcd: { kind: "call", path: PUT_PATH, inFlight: 1 },
};

const UNARY = [16, 64, 256].map((inFlight): Case => {
  const load = (path: string): Load => ({ kind: "unary", path, inFlight });
  const name = `${inFlight} clients, unary`;
  return { name, nl: load(JobsService.submitJob.path), etcd: load(PUT_PATH) };
});

const CASES: readonly Case[] = [
  ALONE,
  ...UNARY,
  { name: "1,024 in flight on 1 stream", nl: { kind: "stream", inFlight: 1_024 }, etcd: null },
  { name: "batch of 64 × 16 in flight", nl: { kind: "batch", jobs: 64, inFlight: 16 }, etcd: null },
];

/**
 * JIT compilation takes an eighth of the first minute, and concurrent clients use code that a
 * single client does not. The last two cases are short because they fill the state.
 */
const WARM_UP = [
  { name: "1 client, unary", millis: 15_000 },
  { name: "64 clients, unary", millis: 20_000 },
  { name: "256 clients, unary", millis: 10_000 },
  { name: "1,024 in flight on 1 stream", millis: 1_500 },
  { name: "batch of 64 × 16 in flight", millis: 1_500 },
];
/** The state holds a million jobs; the remainder is headroom for the fastest round. */
const PENDING_MAX = 600_000;

/** The share of a case that only warms up. */
const WARM_UP_SHARE = 0.4;

type Measured = { readonly nl: LoadResult; readonly etcd: LoadResult | null };
type Round = ReadonlyMap<string, Measured>;

/** Interleaved rounds against fresh clusters; prints one table of medians and ratios. */
export async function benchSubmit(lab: Lab, options: BenchOptions): Promise<void> {
  const withEtcd = options.etcd && etcdBinary() !== null;
  if (options.etcd && !withEtcd)
    console.log("! etcd is not installed (Debian: etcd-server): no ratios");
  const cases = CASES.filter(({ name }) => isSelected(options, name));
  const rounds: Round[] = [];
  let stage: Stage | null = null;
  for (let round = 1; round <= options.rounds; round++) {
    stage = await freshEnough(lab, stage, { options, withEtcd, round });
    rounds.push(await runRound(stage, options, { number: round, cases }));
    console.error(`round ${round} of ${options.rounds} done, load ${loadAverage()}`);
  }
  if (stage !== null) await tearDown(lab, stage, options);
  const { bytes } = createPayload(options);
  console.log(
    `\nsubmit: ${options.rounds} rounds of ${options.seconds} s a case, medians, ` +
      `${bytes} B a message${options.distinct ? ", every spec distinct" : ""}, 3 nodes, mTLS\n`,
  );
  console.log(table([HEADINGS, ...cases.map((one) => resultRow(one, cases, rounds))]));
  reportFailures(rounds);
}

/** Times of `bench release` are for this many submissions. */
const COMPARED_SUBMISSIONS = 10_000;
const COMPARED = new Map(
  CASES.filter(({ name }) => /^(1 client|64 clients|1,024)/.test(name)).map(({ name, nl }) => [
    `10,000 submissions, ${name}`,
    nl,
  ]),
);
export const SUBMISSION_NAMES: readonly string[] = [...COMPARED.keys()];

/** Three servers of one build, for `bench release`. */
export async function startSubmissions(lab: Lab, { name, binary }: Build): Promise<Side> {
  const { target, processes } = await startNl(lab, name, { binary, profileDirectory: null });
  const generator = new LoadGenerator();
  lab.onClose(() => generator.close());
  const time = async (row: string): Promise<number> => {
    const load = COMPARED.get(row);
    if (load === undefined) throw new Error(`no case is named ${row}`);
    // A stream is brief, because thirteen rounds of it must not fill the state.
    const measureMillis = load.kind === "stream" ? 300 : 1_000;
    const request = { target, load, distinct: false, warmUpMillis: measureMillis / 3 };
    const result = await generator.run({ ...request, measureMillis });
    if (result.failed > 0) throw new Error(`${row} failed: ${result.firstFailure}`);
    return (COMPARED_SUBMISSIONS * 1000) / result.perSecond;
  };
  const close = async (): Promise<void> => {
    await generator.close();
    await lab.stop(processes);
  };
  return { pids: processes.map(({ pid }) => pid), time, close };
}

/** Both warmed-up clusters and the load generator that they share. */
type Stage = {
  readonly nl: RunningCluster;
  readonly etcd: RunningCluster | null;
  readonly generator: LoadGenerator;
};

type StagePlan = {
  readonly options: BenchOptions;
  readonly withEtcd: boolean;
  readonly round: number;
};

/** New clusters for the first round, and whenever the jobs of the old one would fill a node. */
async function freshEnough(lab: Lab, stage: Stage | null, plan: StagePlan): Promise<Stage> {
  if (stage !== null) {
    const counts = (await fetchStatus(stage.nl.target))?.counts;
    if (counts !== undefined && counts.pending <= PENDING_MAX) return stage;
    await tearDown(lab, stage, plan.options);
  }
  const { options, withEtcd, round } = plan;
  const nl = await startNl(lab, `nl-${round}`, options);
  const etcd = withEtcd ? await startEtcd(lab, `etcd-${round}`) : null;
  const generator = new LoadGenerator();
  lab.onClose(() => generator.close());
  const fresh = { nl, etcd, generator };
  await warmUp(fresh, options);
  return fresh;
}

/** Warms up the JIT, since a real server runs for months. */
async function warmUp({ nl, etcd, generator }: Stage, { distinct }: BenchOptions): Promise<void> {
  const warm = async (cluster: RunningCluster | null, load: Load | null, millis: number) => {
    if (cluster === null || load === null) return;
    const { target } = cluster;
    await generator.run({ target, load, distinct, warmUpMillis: 0, measureMillis: millis });
  };
  for (const { name, millis } of WARM_UP) {
    const one = CASES.find((known) => known.name === name);
    if (one === undefined) throw new Error(`no case is named ${name}`);
    await warm(nl, one.nl, millis);
    await warm(etcd, one.etcd, millis);
  }
}

async function tearDown(lab: Lab, stage: Stage, options: BenchOptions): Promise<void> {
  await stage.generator.close();
  // A profile is written only on a clean exit.
  const signal = options.profileDirectory === null ? "SIGKILL" : "SIGTERM";
  await lab.stop(stage.nl.processes, signal);
  if (stage.etcd !== null) await lab.stop(stage.etcd.processes);
}

type RoundPlan = { readonly number: number; readonly cases: readonly Case[] };

async function runRound(stage: Stage, options: BenchOptions, plan: RoundPlan): Promise<Round> {
  const { nl, etcd, generator } = stage;
  const measure = (cluster: RunningCluster, load: Load) =>
    generator.run({
      target: cluster.target,
      load,
      distinct: options.distinct,
      warmUpMillis: options.seconds * 1000 * WARM_UP_SHARE,
      measureMillis: options.seconds * 1000 * (1 - WARM_UP_SHARE),
    });
  const round = new Map<string, Measured>();
  for (const one of plan.cases) {
    const ofEtcd = () => (etcd === null || one.etcd === null ? null : measure(etcd, one.etcd));
    // Alternate the order every round, so that a slow drift of the machine favours neither system.
    const early = plan.number % 2 === 0 ? await ofEtcd() : null;
    const ours = await measure(nl, one.nl);
    round.set(one.name, { nl: ours, etcd: early ?? (await ofEtcd()) });
    printProgress(one.name, round.get(one.name));
  }
  return round;
}

const HEADINGS = [
  "load",
  ...["nl /s", "p50 ms", "p99 ms", "etcd /s", "p50 ms", "p99 ms"],
  ...["rate ratio", "p50 ratio"],
];

function resultRow(one: Case, cases: readonly Case[], rounds: readonly Round[]): readonly string[] {
  const measured = rounds.flatMap((round) => round.get(one.name) ?? []);
  const nl = (pick: (result: LoadResult) => number) => median(measured.map((m) => pick(m.nl)));
  const etcd = (pick: (result: LoadResult) => number) =>
    median(measured.flatMap((m) => (m.etcd === null ? [] : [pick(m.etcd)])));
  const rates = rounds.flatMap((round) => rateRatio(one, cases, round));
  const times = measured.flatMap((m) =>
    m.etcd === null ? [] : [m.nl.p50Millis / m.etcd.p50Millis],
  );
  return [
    one.name,
    rate(nl((result) => result.perSecond)),
    millis(nl((result) => result.p50Millis)),
    millis(nl((result) => result.p99Millis)),
    rate(etcd((result) => result.perSecond)),
    millis(etcd((result) => result.p50Millis)),
    millis(etcd((result) => result.p99Millis)),
    ratio(median(rates)) + (one.etcd === null && rates.length > 0 ? " *" : ""),
    ratio(median(times)),
  ];
}

/** The ratio within one round. An nl-only case is compared with etcd's best rate of that round. */
function rateRatio(one: Case, cases: readonly Case[], round: Round): readonly number[] {
  const measured = round.get(one.name);
  if (measured === undefined) return [];
  const best = Math.max(
    ...cases.map(({ name }) => round.get(name)?.etcd?.perSecond ?? Number.NEGATIVE_INFINITY),
  );
  const theirs = measured.etcd?.perSecond ?? best;
  return Number.isFinite(theirs) ? [measured.nl.perSecond / theirs] : [];
}

function printProgress(name: string, measured: Measured | undefined): void {
  if (measured === undefined) return;
  const words = ({ perSecond, p50Millis }: LoadResult) =>
    `${rate(perSecond)}/s p50 ${millis(p50Millis)} ms`;
  const etcd = measured.etcd === null ? "" : ` · etcd ${words(measured.etcd)}`;
  console.error(`  ${name}: nl ${words(measured.nl)}${etcd}`);
}

function reportFailures(rounds: readonly Round[]): void {
  console.log("\n* against etcd's best unary rate of the same round");
  for (const [number, round] of rounds.entries()) {
    for (const [name, { nl, etcd }] of round) {
      for (const [system, result] of Object.entries({ nl, etcd })) {
        if (result === null || result.failed === 0) continue;
        console.log(
          `! round ${number + 1}, ${name}, ${system}: ${result.failed} failed, ` +
            `the first with: ${result.firstFailure}`,
        );
      }
    }
  }
}

const loadAverage = (): string => (loadavg()[0] ?? 0).toFixed(1);
