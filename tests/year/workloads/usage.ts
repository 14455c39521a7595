import { statfsSync } from "node:fs";
import { dirname, join } from "node:path";
import { until } from "../../cluster/harness/until.ts";
import { findGrowth, medianUsage, type Resource, type Usage } from "../../faults/level-off.ts";
import { anonymousBytes, sum } from "../../faults/measure-usage.ts";
import { CYCLE_DAYS } from "../calendar.ts";
import { measureHeap } from "../heap-probe.ts";
import { check, STORE_BYTES, type Workload, type Year } from "../year.ts";
import { BALLAST_BYTES, entriesOf, MIB, usedBytes } from "../year-disk.ts";
import { lastKillDay } from "./kills.ts";

type Sample = Partial<Usage> & { readonly jobDataMiB: number };
type Memory = { readonly residentMiB: number; readonly heapMiB: number };

const OF_PROCESSES: readonly Resource[] = ["memory MiB", "open files"];
const OF_DIRECTORIES: readonly Resource[] = ["disk MiB", "inodes"];
/** In a shorter run, logs and tables are still filling. */
const DAYS_MIN = 8 * CYCLE_DAYS;
/** Compiled code and the records of runs still grow a little. */
const HEAP_GROWTH_MAX = 1.2;
/** A divisor of `CYCLE_DAYS`. A collection on every day would take minutes in all. */
const COLLECTION_DAYS = 4;
const COLUMN_WIDTH = 13;
const TYPES_PRINTED = 8;

/** Memory, open files and the data directory level off. Job data stays within the limits. */
export function usage(year: Year): Workload {
  const { cluster } = year;
  const samples: Sample[] = [];
  /** At the end of each cycle since the last kill. */
  const heapsMiB: number[] = [];
  const startedAt = performance.now();
  const releasedBytes = cluster.setup.nodes * BALLAST_BYTES;
  let highestLimit = STORE_BYTES;
  let memory: Memory | undefined;
  printRow(["day", "seconds", ...OF_PROCESSES, ...OF_DIRECTORIES, "job data MiB", "heap MiB"]);

  const takeSample = async (): Promise<void> => {
    // A collection would also close leaked files, so they are counted first.
    const sample = measure(year);
    if (!memory || (samples.length + 1) % COLLECTION_DAYS === 0) memory = await measureMemory(year);
    const { residentMiB, heapMiB } = memory;
    samples.push({ ...sample, "memory MiB": residentMiB });
    if (samples.length % CYCLE_DAYS === 0) {
      if (year.today.number > lastKillDay(year)) heapsMiB.push(heapMiB);
      const seconds = (performance.now() - startedAt) / 1000;
      const recent = samples.slice(-CYCLE_DAYS);
      const median = medianUsage(recent);
      const cells = [...OF_PROCESSES, ...OF_DIRECTORIES].map((name) => median[name]);
      const jobDataMiB = Math.max(...recent.map((one) => one.jobDataMiB));
      printRow([samples.length, seconds, ...cells, jobDataMiB, heapMiB]);
    }
    if (samples.length === year.days) await printHeaps(year);
    // A limit that has fallen may stay as high as it was, also while the ballasts were released.
    const limits = cluster.nodeIds.map((id) => year.limitOf(id) + releasedBytes / 2);
    highestLimit = Math.max(highestLimit, ...limits);
    if (year.today.ofCycle !== CYCLE_DAYS - 2) return;
    await until(`every store is within ${(highestLimit / MIB).toFixed(1)} MiB`, () =>
      cluster.nodeIds.every((id) => cluster.jobDataBytes(id) <= 1.1 * highestLimit),
    );
  };
  const finish = (): string => {
    if (year.days < DAYS_MIN) return `levelling off is checked from ${DAYS_MIN} days on`;
    const growth = [
      ...findGrowth(samples.slice(lastKillDay(year)), OF_PROCESSES),
      ...findGrowth(samples, OF_DIRECTORIES),
    ];
    const [, settledMiB = 0] = heapsMiB;
    const lastMiB = Math.min(...heapsMiB.slice(-2));
    check(
      lastMiB <= HEAP_GROWTH_MAX * settledMiB,
      `the heap grew from ${settledMiB} to ${lastMiB} MiB`,
    );
    check(growth.length === 0, growth.join("; "));
    return "memory, open files and the data directory have levelled off";
  };
  return { name: "usage", plan: () => [["21:30", takeSample]], finish };
}

/** Of all nodes. The disk is without the job data and the ballast. */
function measure(year: Year): Sample {
  const { cluster, disk } = year;
  const { nodeIds, local } = cluster;
  const pids = pidsOf(year);
  const inNodes = (name: string): string[] => nodeIds.map((id) => join(local.root, id, name));
  const seen = new Set<number>();
  const jobDataBytes = usedBytes([...inNodes("store"), ...inNodes("uploads")], seen);
  usedBytes(inNodes("ballast"), seen);
  const { files, ffree } = statfsSync(disk.path);
  // A store creates its 256 directories as blobs arrive.
  const shards = inNodes("store").flatMap(entriesOf).length;
  return {
    "open files": sum(pids.map((pid) => entriesOf(`/proc/${pid}/fd`).length)),
    "disk MiB": usedBytes([local.root], seen) / MIB,
    inodes: files - ffree - shards,
    jobDataMiB: jobDataBytes / MIB,
  };
}

/** Of all nodes, after a collection: the amount of garbage depends on the speed of the run. */
async function measureMemory(year: Year): Promise<Memory> {
  const pids = pidsOf(year);
  const heaps = await Promise.all(
    pids.map((pid) => measureHeap(dirname(year.binary), pid, "size")),
  );
  return {
    residentMiB: sum(pids.map(anonymousBytes)) / MIB,
    heapMiB: sum(heaps.map(({ bytes }) => bytes)) / MIB,
  };
}

const pidsOf = ({ cluster }: Year): readonly number[] =>
  cluster.nodeIds.flatMap((id) => [cluster.local.agentPid(id), ...cluster.hostPids(id)]);

/** Of the first node. */
async function printHeaps({ cluster, binary }: Year): Promise<void> {
  const [id = ""] = cluster.nodeIds;
  const inMiB = (bytes: number): string => `${(bytes / MIB).toFixed(1)} MiB`;
  for (const [at, pid] of [cluster.local.agentPid(id), ...cluster.hostPids(id)].entries()) {
    const { bytes, externalBytes, types } = await measureHeap(dirname(binary), pid, "types");
    const owner = `the ${at === 0 ? "agent" : "task host"} of ${id}`;
    console.log(`heap of ${owner}: ${inMiB(bytes)}, of which ${inMiB(externalBytes)} are external`);
    for (const type of types.slice(0, TYPES_PRINTED)) {
      console.log(`${inMiB(type.bytes).padStart(COLUMN_WIDTH)}  ${type.count} × ${type.name}`);
    }
  }
}

function printRow(cells: readonly (string | number)[]): void {
  const texts = cells.map((cell) => (typeof cell === "string" ? cell : +cell.toFixed(1)));
  console.log(texts.map((text) => `${text}`.padStart(COLUMN_WIDTH)).join(""));
}
