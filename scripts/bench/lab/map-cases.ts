import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BenchOptions } from "../options.ts";
import type { Lab } from "./lab.ts";
import {
  BARE_BUBBLEWRAP,
  BARE_DOCKER,
  gnuParallel,
  hyperQueue,
  type Peer,
  PROGRAMS,
  type Workload,
} from "./map-peers.ts";
import { need } from "./running-cluster.ts";
import { type Nl, startCluster, type TimedRow, timeScript } from "./timed-row.ts";
import { connectClient, type UpCluster } from "./up-cluster.ts";

export type Runner = {
  /** Null for another tool. */
  readonly cluster: UpCluster | null;
  /** Runs the jobs and returns the elapsed milliseconds. */
  readonly run: (jobs: number) => Promise<number>;
};

export type MapCase = {
  readonly name: string;
  readonly workload: Workload;
  readonly jobs: number;
  /** How long each job holds its slot without using a core. */
  readonly sleepMillis?: number;
  /** A shell command that fails if the case cannot run on this machine. */
  readonly probe?: string;
  /** Starts the case's cluster, unless another case has. */
  readonly open: () => Promise<Runner>;
};

export const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 2000);
/** For the slower cases, so that a round takes about a minute and a half. */
const FEW_JOBS = Math.ceil(JOBS / 4);
const CHAIN_STEPS = Math.ceil(JOBS / 10);
const DOCKER_JOBS = Math.ceil(JOBS / 32);
/** The concurrency of three two-core nodes when each job reserves half a core. */
export const SLOTS = 12;
const SLEEP_MILLIS = 100;
const POLL_MILLIS = 50;

export const SILENT_MAP = "nl map, silent";
export const OUTPUT_MAP = "nl map, output";
export const OUTPUTS_MAP = "nl map, a file in NL_OUTPUTS";
export const SEPARATE_JOBS = "nl submit --jsonl";
export const CHAIN = "nl flow run, a chain";

/** The name of the same row with the build of `--baseline`. */
export const baselineOf = (name: string): string => `${name} (baseline)`;

export const SHORT_JOB_ROWS: readonly TimedRow[] = [
  { name: "map of 1,000 with output", time: (nl) => echoMap(nl, 1_000) },
  { name: "map of 1,000, silent", time: (nl) => trueMap(nl, 1_000) },
  { name: "map of 150 with an artifact", time: (nl) => artifactMap(nl, 150) },
  { name: "150 separate jobs", time: (nl) => separateJobs(nl, 150) },
  { name: "chain of 40 steps", time: (nl) => chain(nl, 40) },
  { name: "nl run, 5 times", time: runFiveTimes },
];

export const DOCKER_ROWS: readonly TimedRow[] = [
  { name: "Docker: 12 items with output", time: (nl) => echoMap(nl, SLOTS) },
  { name: "Docker: nl run, 5 times", time: runFiveTimes },
];

type MapCases = {
  /** The rows of `bench map`, in the order in which a round runs them. */
  readonly cases: readonly MapCase[];
  /** The clusters of the rows in a sandbox. */
  readonly openBuilds: () => Promise<{ readonly own: Nl; readonly baseline: Nl }>;
};

export function mapCases(lab: Lab, { binary, baseline }: BenchOptions): MapCases {
  const sandbox = lazyCluster(lab, { name: "sandbox", binary, driver: "process" });
  const docker = lazyCluster(lab, { name: "docker", binary, driver: "docker" });
  const silent = { workload: "silent", jobs: JOBS } as const;
  const output = { workload: "output", jobs: JOBS } as const;
  const sleep = `sleep ${SLEEP_MILLIS / 1000}`;
  const earlier = lazyCluster(lab, { name: "baseline", binary: baseline, driver: "process" });
  const compared = (row: Omit<MapCase, "open">, time: TimeJobs): readonly MapCase[] => [
    { ...row, open: timedOn(sandbox, time) },
    ...(baseline === null
      ? []
      : [{ ...row, name: baselineOf(row.name), open: timedOn(earlier, time) }]),
  ];
  const cases: readonly MapCase[] = [
    ...compared({ name: OUTPUT_MAP, ...output }, echoMap),
    { name: SILENT_MAP, ...silent, open: timedOn(sandbox, trueMap) },
    peerCase(gnuParallel("output"), JOBS),
    peerCase(gnuParallel("silent"), JOBS),
    peerCase(hyperQueue("output"), JOBS),
    peerCase(hyperQueue("silent"), JOBS),
    peerCase(BARE_BUBBLEWRAP, FEW_JOBS),
    {
      name: "nl map --here",
      ...silent,
      open: timedOn(sandbox, silentMap(`--here -- ${PROGRAMS.silent}`)),
    },
    { name: "nl map, artifact", ...silent, jobs: FEW_JOBS, open: timedOn(sandbox, artifactMap) },
    { name: OUTPUTS_MAP, ...silent, jobs: FEW_JOBS, open: timedOn(sandbox, outputsMap) },
    ...compared({ name: SEPARATE_JOBS, ...silent, jobs: FEW_JOBS }, separateJobs),
    ...compared({ name: CHAIN, ...silent, jobs: CHAIN_STEPS }, chain),
    peerCase(hyperQueue("silent", "chain"), CHAIN_STEPS),
    {
      name: `nl map, ${sleep}`,
      ...silent,
      sleepMillis: SLEEP_MILLIS,
      open: timedOn(sandbox, silentMap(`-- ${sleep}`, "yes 0 | head -n")),
    },
    {
      ...peerCase(BARE_DOCKER, DOCKER_JOBS),
      name: "nl map, Docker",
      open: timedOn(docker, echoMap),
    },
    peerCase(BARE_DOCKER, DOCKER_JOBS),
  ];
  return { cases, openBuilds: async () => ({ own: await sandbox(), baseline: await earlier() }) };
}

type TimeJobs = (nl: Nl, jobs: number) => Promise<number>;

function lazyCluster(lab: Lab, options: Parameters<typeof startCluster>[1]): () => Promise<Nl> {
  let started: Promise<Nl> | undefined;
  return () => {
    started ??= startCluster(lab, options);
    return started;
  };
}

const timedOn =
  (open: () => Promise<Nl>, time: TimeJobs): MapCase["open"] =>
  async () => {
    const nl = await open();
    return { cluster: nl.cluster, run: (jobs) => time(nl, jobs) };
  };

const peerCase = ({ script, ...peer }: Peer, jobs: number): MapCase => ({
  ...peer,
  jobs,
  open: async () => ({ cluster: null, run: (count) => timeScript(script(count, SLOTS)) }),
});

/** `items` is a shell command that prints as many lines as its next argument specifies. */
const silentMap =
  (words: string, items = "seq"): TimeJobs =>
  ({ command, directory }, jobs) =>
    timeScript(`cd '${directory}' && ${items} ${jobs} | ${command} map -j ${SLOTS} ${words} >out`);

const trueMap = silentMap(`-- ${PROGRAMS.silent}`);
const artifactMap = silentMap("--artifact '*.txt' -- touch {}.txt");
const outputsMap = silentMap(`--outputs required -- sh -c 'echo "$1" >"$NL_OUTPUTS/file"' sh`);

/** A rate counts only if the output is complete. */
export async function echoMap(nl: Nl, jobs: number): Promise<number> {
  const millis = await silentMap(`-- ${PROGRAMS.output}`)(nl, jobs);
  if (isSequence(readFileSync(join(nl.directory, "out"), "utf8"), jobs)) return millis;
  throw new Error(`nl map did not print each of its ${jobs} items once`);
}

/** Whether the text has the lines of `seq count`, in any order. */
export function isSequence(text: string, count: number): boolean {
  const lines = text.split(/^/m).sort((a, b) => Number(a) - Number(b));
  return lines.length === count && lines.every((line, at) => line === `${at + 1}\n`);
}

async function separateJobs({ cluster, command, directory }: Nl, jobs: number): Promise<number> {
  const file = join(directory, "jobs.jsonl");
  writeFileSync(file, '{"command":["/bin/true"]}\n'.repeat(jobs));
  const from = performance.now();
  // Polling from the start would take a tenth of the machine.
  const waitForLast = `tail -n 1 | xargs ${command} wait >/dev/null`;
  await timeScript(`${command} submit -q --jsonl -f '${file}' | ${waitForLast}`);
  await allFinished(cluster);
  return performance.now() - from;
}

function runFiveTimes({ command }: Nl): Promise<number> {
  return timeScript(`for n in 1 2 3 4 5; do ${command} run -- true || exit; done`);
}

function chain({ command, directory }: Nl, steps: number): Promise<number> {
  const jobs = Array.from({ length: steps }, (_, at) => [
    `step-${at}`,
    { command: [PROGRAMS.silent], ...(at > 0 && { after: `step-${at - 1}` }) },
  ]);
  const file = join(directory, "chain.json");
  writeFileSync(file, JSON.stringify({ name: "chain", jobs: Object.fromEntries(jobs) }));
  return timeScript(`${command} flow run --wait '${file}' >/dev/null`);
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
