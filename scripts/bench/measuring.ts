import { existsSync, mkdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { specWith } from "../../engine/state/testing/test-cluster.ts";
import { Cgroups } from "../../engine/task-host/drivers/process/cgroups.ts";
import { type MeteredCgroup, meterProcess } from "../../engine/task-host/usage/process-meter.ts";
import { median, table } from "./lab/statistics.ts";

const ATTEMPTS = 500;
const ACCOUNTING = "/sys/fs/cgroup/cpuacct";
const LIMITS = { cpuMillis: 500, memoryBytes: 2 ** 28, pids: 128 };

/** The time that measuring adds to one short attempt, to compare with the totals of `bench map`. */
export async function benchMeasuring(): Promise<void> {
  const name = `bench-${process.pid}`;
  const cgroups = Cgroups.open(name);
  const cgroup = cgroups?.create("task", LIMITS);
  const rows: Row[] = [["meter without a cgroup", await meterMillis(null)]];
  try {
    if (cgroup !== undefined) rows.push(["meter with a cgroup", await meterMillis(cgroup.metered)]);
    if (cgroup?.joinFiles.some((file) => file.startsWith(ACCOUNTING))) {
      rows.push(["separate cpuacct hierarchy", accountingMillis(join(ACCOUNTING, `nl-${name}`))]);
    }
  } finally {
    await cgroup?.remove();
    await cgroups?.removeAll();
  }
  console.log(table([["", "ms per attempt"], ...rows.map(([what, ms]) => [what, ms.toFixed(3)])]));
}

type Row = readonly [string, number];

async function meterMillis(cgroup: MeteredCgroup | null): Promise<number> {
  const child = Bun.spawn(["/bin/true"]);
  await child.exited;
  const task = { spec: specWith(), startedAtMillis: 0 };
  const timeOne = (): number => measureMillis(() => meterProcess(child, cgroup, task).finish());
  return median(Array.from({ length: ATTEMPTS }, timeOne));
}

/** Creating, joining and removing one more cgroup, against a shell that joins none. */
function accountingMillis(directory: string): number {
  const shell = (file: string) => Bun.spawnSync(["/bin/sh", "-c", 'echo $$ >"$0"', file]);
  const joined = (): void => {
    mkdirSync(directory);
    shell(join(directory, "cgroup.procs"));
    rmdirSync(directory);
  };
  try {
    const difference = (): number =>
      measureMillis(joined) - measureMillis(() => shell("/dev/null"));
    return median(Array.from({ length: ATTEMPTS }, difference));
  } finally {
    if (existsSync(directory)) rmdirSync(directory);
  }
}

function measureMillis(work: () => unknown): number {
  const from = performance.now();
  work();
  return performance.now() - from;
}
