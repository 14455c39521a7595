import { existsSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { JobsService } from "../../proto/gen/nl/v1/jobs.ts";
import type { Lab, Started } from "./lab/lab.ts";
import { type Load, LoadGenerator, type LoadResult } from "./lab/load.ts";
import { fetchStatus, startNl } from "./lab/nl-cluster.ts";
import { moveToOwnCore, onOtherCores } from "./lab/own-machine.ts";
import { pollUntil, type RunningCluster } from "./lab/running-cluster.ts";
import { median, millis, percentile, rate, table } from "./lab/statistics.ts";
import type { LagReport } from "./lag-probe.ts";
import type { BenchOptions } from "./options.ts";

/**
 * Measures the cost of a slow disk: two clusters, one with 5 ms added to every fsync, are loaded
 * alternately. The event loop must be unaffected and no election may occur. The leaders have a
 * dedicated core, as on a separate machine.
 */

const EXTRA_MILLIS = 5;
const CALLS = "fsync,fdatasync";
const REPORT_MILLIS = 5_000;
const WARM_UP_SHARE = 0.2;
/** JIT warm-up time; until then the compiler threads compete for the cores. */
const COMPILE_MILLIS = 15_000;

/** The traced program keeps its parent (-D), and only these calls are trapped (--seccomp-bpf). */
const SLOW = [
  ...["strace", "-D", "-f", "--seccomp-bpf", "-qq", "-o", "/dev/null", "-e", `trace=${CALLS}`],
  ...["-e", `inject=${CALLS}:delay_exit=${EXTRA_MILLIS * 1000}`],
];

const unary = (inFlight: number): Load => ({
  kind: "unary",
  path: JobsService.submitJob.path,
  inFlight,
});

const LOADS: readonly (readonly [string, Load])[] = [
  ["1 client, unary", unary(1)],
  ["16 clients, unary", unary(16)],
  ["64 clients, unary", unary(64)],
  ["1,024 in flight on 1 stream", { kind: "stream", inFlight: 1_024 }],
];

type Measured = {
  readonly load: LoadResult;
  readonly lateP99Millis: number;
  readonly heldP99Millis: number;
  /** Of an idle program: the lag that the machine itself causes. */
  readonly idleLateP99Millis: number;
  readonly idleHeldP99Millis: number;
  readonly elections: number;
};

type Disk = { readonly name: string; readonly cluster: RunningCluster };

export async function benchSlowDisk(lab: Lab, options: BenchOptions): Promise<void> {
  if (Bun.which("strace") === null)
    throw new Error("this benchmark requires strace (Debian: strace)");
  await onOtherCores([process.pid], () => compare(lab, options));
}

async function compare(lab: Lab, options: BenchOptions): Promise<void> {
  const preload = join(import.meta.dir, "lag-probe.ts");
  const disks: readonly Disk[] = [
    { name: "as it is", cluster: await startNl(lab, "fast", { ...options, preload }) },
    { name: "+5 ms", cluster: await startNl(lab, "slow", { ...options, preload, under: SLOW }) },
  ];
  // An idle process measures the lag that the machine itself causes.
  const idle = lab.start("idle", [process.execPath, "--no-env-file", preload]);
  moveToOwnCore([...disks.map(({ cluster }) => cluster.leader.pid), idle.pid]);
  const generator = new LoadGenerator();
  lab.onClose(() => generator.close());
  keepCoresAwake(lab);
  for (const { cluster } of disks) await compile(cluster, generator);
  const rows: (readonly string[])[] = [];
  for (const [name, load] of LOADS) {
    const rounds: Measured[][] = disks.map(() => []);
    for (let round = 0; round < options.rounds; round++) {
      for (const [at, disk] of disks.entries()) {
        rounds[at]?.push(await measure(lab, disk, { load, generator, idle, options }));
      }
    }
    for (const [at, disk] of disks.entries()) rows.push(resultRow(name, disk, rounds[at] ?? []));
  }
  console.log(
    `\nslow disk: ${options.rounds} rounds of ${options.seconds} s, medians; late = the ` +
      "leader's event-loop lag, held = late minus waiting for a core, idle = the same for an " +
      "idle program\n",
  );
  console.log(table([HEADINGS, ...rows]));
}

/**
 * Spins on idle CPU time. A process priority applies only within its session, and sessions share
 * equally, so the session also gets the lowest priority.
 */
const SPIN = "[ ! -e /proc/self/autogroup ] || echo 19 >/proc/self/autogroup; while :; do :; done";

/** A busy host wakes a sleeping virtual core milliseconds late, which would count as lag. */
function keepCoresAwake(lab: Lab): void {
  for (let core = 0; core < availableParallelism(); core++) {
    lab.start(`awake-${core}`, ["chrt", "--idle", "0", "sh", "-c", SPIN]);
  }
}

function compile({ target }: RunningCluster, generator: LoadGenerator): Promise<LoadResult> {
  const load = unary(64);
  const window = { warmUpMillis: 0, measureMillis: COMPILE_MILLIS };
  return generator.run({ target, load, distinct: false, ...window });
}

const HEADINGS = [
  "load",
  "disk",
  "/s",
  "p50 ms",
  "late p99 ms",
  "held p99 ms",
  "idle late",
  "idle held",
  "elections",
];

function resultRow(name: string, disk: Disk, rounds: readonly Measured[]): readonly string[] {
  const middle = (pick: (measured: Measured) => number) => median(rounds.map(pick));
  return [
    name,
    disk.name,
    rate(middle(({ load }) => load.perSecond)),
    millis(middle(({ load }) => load.p50Millis)),
    millis(middle(({ lateP99Millis }) => lateP99Millis)),
    millis(middle(({ heldP99Millis }) => heldP99Millis)),
    millis(middle(({ idleLateP99Millis }) => idleLateP99Millis)),
    millis(middle(({ idleHeldP99Millis }) => idleHeldP99Millis)),
    String(rounds.reduce((sum, { elections }) => sum + elections, 0)),
  ];
}

type Plan = {
  readonly load: Load;
  readonly generator: LoadGenerator;
  readonly idle: Started;
  readonly options: BenchOptions;
};

async function measure(lab: Lab, { cluster }: Disk, plan: Plan): Promise<Measured> {
  const { load, generator, idle, options } = plan;
  const millis = options.seconds * 1000;
  const run = (measureMillis: number): Promise<LoadResult> => {
    const { target } = cluster;
    return generator.run({ target, load, distinct: false, warmUpMillis: 0, measureMillis });
  };
  await run(millis * WARM_UP_SHARE);
  const termBefore = await termOf(cluster);
  await lagSince(lab, cluster.leader);
  await lagSince(lab, idle);
  const result = await run(millis * (1 - WARM_UP_SHARE));
  const lag = await lagSince(lab, cluster.leader);
  const machine = await lagSince(lab, idle);
  return {
    load: result,
    lateP99Millis: p99(lag.lateMillis),
    heldP99Millis: p99(lag.heldMillis),
    idleLateP99Millis: p99(machine.lateMillis),
    idleHeldP99Millis: p99(machine.heldMillis),
    elections: (await termOf(cluster)) - termBefore,
  };
}

const p99 = (sorted: readonly number[]): number => percentile(Float64Array.from(sorted), 0.99);

async function termOf({ target }: RunningCluster): Promise<number> {
  const status = await fetchStatus(target);
  if (status === null) throw new Error("the leader is not responding");
  return status.term;
}

/** The sorted lag samples of a process since the last call. */
async function lagSince(lab: Lab, started: Started): Promise<LagReport> {
  const path = join(lab.directory, `lag-${started.pid}.json`);
  rmSync(path, { force: true });
  process.kill(started.pid, "SIGUSR2");
  const limit = { processes: [started], millis: REPORT_MILLIS };
  const text = await pollUntil(lab, limit, () => {
    const isThere = existsSync(path) && readFileSync(path, "utf8").endsWith("}");
    return Promise.resolve(isThere ? readFileSync(path, "utf8") : null);
  });
  return JSON.parse(text) as LagReport;
}
