import { copyFileSync, cpSync } from "node:fs";
import { join } from "node:path";
import type { LogValue } from "../../engine/platform/logger.ts";
import type { SnapshotMeta } from "../../engine/raft/types.ts";
import type { Replica } from "../../engine/replica/replica.ts";
import type { HeldSnapshot } from "../../engine/replica/snapshots/snapshot-holds.ts";
import { SnapshotFiles } from "../../engine/storage/snapshots/snapshot-files.ts";
import { CallbackMeter } from "./lab/callback-meter.ts";
import { threadCpuMillis } from "./lab/cpu-time.ts";
import { FakeLeader } from "./lab/fake-leader.ts";
import type { Lab } from "./lab/lab.ts";
import {
  awaitOutcome,
  boot,
  encodedSpec,
  found,
  type Logged,
  mintId,
  open,
  PEER_ID,
  propose,
  start,
  until,
} from "./lab/single-replica.ts";
import { millis, percentile, table } from "./lab/statistics.ts";
import type { BenchOptions } from "./options.ts";

/**
 * One replica on the real log store and snapshot files, with a million jobs in memory. Measures
 * how long the event loop is blocked while the replica creates a snapshot under writes, starts
 * from one, and installs one from its leader.
 */

const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 1_000_000);
const JOBS_PER_ENTRY = 500;
const ENTRIES_AT_ONCE = 16;
const WRITES_PER_SECOND = 200;
const QUIET_SECONDS = 5;
/** Long enough for the garbage collector to free the previous state. */
const AFTER_SECONDS = 20;
const WORTH_COUNTING_MILLIS = 0.1;
const MEGABYTE = 1024 * 1024;
const meter = new CallbackMeter();
const JOBS_AHEAD = 100;

/** Snapshots are taken only on request. */
const POLICY = { entries: 1e12, logBytes: 1e15, keepEntries: 10_000, recordsPerSlice: 4_096 };

/**
 * Each part has its own function and is followed by a collection, so that freeing its state does
 * not block the loop in the next part.
 */
export async function benchSnapshot(lab: Lab, _options: BenchOptions): Promise<void> {
  const directory = join(lab.directory, "n1");
  const follower = join(lab.directory, "follower");
  const newer = join(lab.directory, "newer");
  found(directory);
  const made = await make(directory);
  cpSync(directory, follower, { recursive: true });
  Bun.gc(true);
  const loaded = await load(directory, made.stateHash);
  copyFileSync(join(directory, "snapshots", loaded.next.id), newer);
  Bun.gc(true);
  const installed = await install(follower, loaded.next, newer);
  report(made, loaded, installed);
}

type Made = {
  readonly quiet: Phase;
  readonly walking: Phase;
  readonly logged: Readonly<Record<string, LogValue>>;
  readonly stateHash: string;
};

async function make(directory: string): Promise<Made> {
  const logged: Logged = new Map();
  const replica = open(directory, POLICY, { logged, meter });
  await start(replica);
  await fill(replica);
  const quiet = await underWrites(replica, () => Bun.sleep(QUIET_SECONDS * 1000));
  const walking = await underWrites(replica, async () => (await makeOne(replica)).release());
  const stateHash = replica.view.stateHash();
  await stop(replica);
  return { quiet, walking, logged: logged.get("created a snapshot") ?? {}, stateHash };
}

type Loaded = {
  readonly holds: Holds;
  readonly tookMillis: number;
  /** A newer snapshot, for a follower that has the first one. */
  readonly next: SnapshotMeta;
};

async function load(directory: string, stateHash: string): Promise<Loaded> {
  const replica = open(directory, POLICY, { meter });
  const from = performance.now();
  const loading = watchLoop(setImmediate);
  await start(replica);
  const tookMillis = performance.now() - from;
  const holds = loading.end();
  await until(() => replica.view.stateHash() === stateHash, 60_000);
  // Get ahead of the follower, which as its own only voter has added an entry for a term or two.
  for (let job = 0; job < JOBS_AHEAD; job++) await propose(replica, [freshJob()]);
  const { snapshot } = await makeOne(replica);
  await stop(replica);
  return { holds, tookMillis, next: snapshot };
}

type Installed = {
  readonly holds: Holds;
  /** While the previous state is being freed. */
  readonly after: Holds;
  readonly tookMillis: number;
  /** RSS with the first state, at the peak, and at the end. */
  readonly residentBytes: readonly [number, number, number];
};

/** Sends the snapshot in `path` to a follower that already holds as many jobs. */
async function install(
  directory: string,
  snapshot: SnapshotMeta,
  path: string,
): Promise<Installed> {
  const leader = new FakeLeader(new SnapshotFiles(join(directory, "snapshots")));
  const replica = open(directory, POLICY, { leader, meter });
  await boot(replica);
  await Bun.sleep(QUIET_SECONDS * 1000);
  const { rss } = process.memoryUsage;
  const before = rss();
  let most = before;
  const sampling = setInterval(() => {
    most = Math.max(most, rss());
  }, 100);
  const restored = new Promise<void>((resolve) => {
    replica.listen({ onRestored: () => resolve() });
  });

  const from = performance.now();
  const installing = watchLoop(setImmediate);
  await leader.ship(snapshot, path, PEER_ID);
  await restored;
  const tookMillis = performance.now() - from;
  const holds = installing.end();
  const freeing = watchLoop((sample) => setTimeout(sample, 0));
  await Bun.sleep(AFTER_SECONDS * 1000);
  const after = freeing.end();

  clearInterval(sampling);
  const residentBytes = [before, most, rss()] as const;
  await stop(replica);
  return { holds, after, tookMillis, residentBytes };
}

const makeOne = (replica: Replica): Promise<HeldSnapshot> =>
  awaitOutcome(meter.timed((done) => replica.holdSnapshot(replica.view.appliedIndex, done)));

const stop = (replica: Replica): Promise<void> =>
  new Promise((resolve) => replica.stop({ handOver: false }, resolve));

type Holds = {
  readonly wall: Float64Array;
  readonly cpu: Float64Array;
  /** The part of `cpu` spent in the replica's code. */
  readonly own: Float64Array;
};
type Phase = { readonly holds: Holds; readonly writes: Float64Array };

/** Steady writes, one at a time, while `wait` lasts. */
async function underWrites(replica: Replica, wait: () => Promise<void>): Promise<Phase> {
  let isFinished = false;
  const writes: number[] = [];
  const write = async (): Promise<void> => {
    while (!isFinished) {
      const from = performance.now();
      await propose(replica, [freshJob()]);
      writes.push(performance.now() - from);
      await Bun.sleep(1000 / WRITES_PER_SECOND);
    }
  };
  const writing = write();
  const loop = watchLoop((sample) => setTimeout(sample, 0));
  await wait();
  const holds = loop.end();
  isFinished = true;
  await writing;
  return { holds, writes: Float64Array.from(writes).sort() };
}

/**
 * Records the duration of each event-loop turn, in wall time (which includes other programs) and
 * in CPU time of the thread. `soon` schedules the next sample: with a timer an idle loop sleeps
 * and two turns may count as one; with an immediate every turn is seen and empty ones are dropped.
 */
function watchLoop(soon: (sample: () => void) => void): { readonly end: () => Holds } {
  const wall: number[] = [];
  const cpu: number[] = [];
  const own: number[] = [];
  let isFinished = false;
  let last = performance.now();
  let lastCpu = threadCpuMillis();
  meter.take();
  const sample = (): void => {
    const [now, nowCpu, spent] = [performance.now(), threadCpuMillis(), meter.take()];
    if (now - last >= WORTH_COUNTING_MILLIS) {
      wall.push(now - last);
      cpu.push(nowCpu - lastCpu);
      own.push(spent);
    }
    last = now;
    lastCpu = nowCpu;
    if (!isFinished) soon(sample);
  };
  sample();
  return {
    end: () => {
      isFinished = true;
      return { wall: sorted(wall), cpu: sorted(cpu), own: sorted(own) };
    },
  };
}

const sorted = (millis: readonly number[]): Float64Array => Float64Array.from(millis).sort();

function freshJob() {
  const jobId = mintId();
  return { jobId, spec: encodedSpec(jobId) };
}

async function fill(replica: Replica): Promise<void> {
  let left = JOBS;
  const one = async (): Promise<void> => {
    while (left > 0) {
      left -= JOBS_PER_ENTRY;
      await propose(replica, Array.from({ length: JOBS_PER_ENTRY }, freshJob));
    }
  };
  await Promise.all(Array.from({ length: ENTRIES_AT_ONCE }, one));
}

function report(made: Made, loaded: Loaded, installed: Installed): void {
  const { bytes, tookMillis, longestSliceMillis } = made.logged;
  const row = (name: string, sorted: Float64Array): string[] => [
    name,
    ...[0.5, 0.99, 0.999, 1].map((share) => millis(percentile(sorted, share))),
  ];
  const rows = (name: string, { wall, cpu, own }: Holds): string[][] => [
    row(`turn of the loop, ${name}`, wall),
    row(`turn of the loop, ${name}, CPU`, cpu),
    row(`turn of the loop, ${name}, CPU of nl`, own),
  ];
  const [before, most, end] = installed.residentBytes.map((b) => Math.round(b / MEGABYTE));
  console.log(`${JOBS} jobs; the snapshot has ${bytes} bytes and took ${tookMillis} ms, its`);
  console.log(
    `longest slice ${longestSliceMillis} ms; the start from it took ${millis(loaded.tookMillis)} ms`,
  );
  console.log(`a follower installed one in ${millis(installed.tookMillis)} ms; its process had`);
  console.log(`${before} MB before, ${most} MB at most, ${end} MB in the end`);
  console.log(
    table([
      ["ms", "p50", "p99", "p99.9", "max"],
      ...rows("no snapshot", made.quiet.holds),
      ...rows("snapshot", made.walking.holds),
      ...rows("loading", loaded.holds),
      ...rows("installing", installed.holds),
      ...rows("after it", installed.after),
      row("write, no snapshot", made.quiet.writes),
      row("write, snapshot", made.walking.writes),
    ]),
  );
}
