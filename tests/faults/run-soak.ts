import type { Lab } from "../cluster/harness/lab.ts";
import { seeded } from "../support/seeded.ts";
import { runDockerJobs } from "./docker-jobs.ts";
import { readHistory } from "./history.ts";
import { findGrowth, medianUsage, RESOURCES, type Usage, withoutTaskPeaks } from "./level-off.ts";
import { measureUsage, sum } from "./measure-usage.ts";
import { TestCluster } from "./test-cluster.ts";
import { Workload } from "./workload.ts";

export type SoakRun = {
  readonly kind: "soak";
  readonly seed: number;
  readonly seconds: number;
  readonly program: string;
};

type Samples = ReadonlyMap<string, readonly Usage[]>;

const SAMPLES_PER_MINUTE = 6;
const REPORT_MINUTES = [10, 30, 60];
const COLUMN_WIDTH = 12;
/** The shortest time for which nl keeps a finished job. */
const KEEP_JOBS = "2m";
/** Few, so that what a task host keeps of each container adds up. */
const DOCKER_NODES = ["w2"];
const WORKLOAD = { doomed: "w2", longBeats: 40, slowness: 2 };

/** Runs the workload without faults, and returns what did not level off. */
export async function runSoak(lab: Lab, run: SoakRun): Promise<readonly string[]> {
  const { program } = run;
  const flags = ["--keep-jobs", KEEP_JOBS];
  const cluster = await TestCluster.start(lab, {
    program,
    firstProgram: program,
    flags,
    dockerNodes: DOCKER_NODES,
  });
  const workload = new Workload(cluster, { ...WORKLOAD, draw: seeded(run.seed) });
  await workload.start();
  await workload.startTriggers();
  const ending = new AbortController();
  const dockerJobs = runDockerJobs(cluster, ending.signal);

  const samples = new Map(cluster.nodes.map(({ name }): [string, Usage[]] => [name, []]));
  const minutes = run.seconds / 60;
  const started = performance.now();
  printRow("minute", RESOURCES);
  for (let count = 1; count <= minutes * SAMPLES_PER_MINUTE; count++) {
    const minute = count / SAMPLES_PER_MINUTE;
    await Bun.sleep(Math.max(0, started + minute * 60_000 - performance.now()));
    for (const node of cluster.nodes) samples.get(node.name)?.push(measureUsage(node));
    if (!Number.isInteger(minute)) continue;
    printMinute(minute, samples, REPORT_MINUTES.includes(minute) || minute === minutes);
    if (minute < minutes) void workload.startLongJobs();
  }
  ending.abort();
  await dockerJobs;
  await workload.finish();

  const growth = [...samples].flatMap(([name, own]) =>
    findGrowth(withoutTaskPeaks(own, SAMPLES_PER_MINUTE)).map((sentence) => `${name}: ${sentence}`),
  );
  return [...growth, ...(await checkExpiry(cluster))];
}

/** Prints the medians of the last minute: their sum, and for a report those of each node. */
function printMinute(minute: number, samples: Samples, isReport: boolean): void {
  const rows = [...samples].map(([name, own]) => ({
    name,
    usage: medianUsage(own.slice(-SAMPLES_PER_MINUTE)),
  }));
  const totals = RESOURCES.map((resource) => sum(rows.map(({ usage }) => usage[resource])));
  printRow(`${minute}`, totals);
  for (const { name, usage } of isReport ? rows : []) {
    printRow(
      name,
      RESOURCES.map((resource) => usage[resource]),
    );
  }
}

function printRow(label: string, cells: readonly (string | number)[]): void {
  const texts = cells.map((cell) =>
    typeof cell === "string" ? cell : `${Number(cell.toFixed(1))}`,
  );
  console.log([label, ...texts].map((text) => text.padStart(COLUMN_WIDTH)).join(""));
}

/** Usage that is level proves nothing unless most jobs have come and gone. */
async function checkExpiry(cluster: TestCluster): Promise<readonly string[]> {
  const starts = readHistory(cluster.history.path).filter((event) => event.kind === "start");
  const ran = new Set(starts.map(({ job }) => job)).size;
  const { counts, elements } = await cluster.status("n1");
  const kept = sum([...Object.values(counts ?? {}), ...Object.values(elements ?? {})]);
  console.log(`  ${ran} jobs ran, and ${kept} are still stored`);
  return kept < ran / 2 ? [] : ["too few jobs have expired"];
}
