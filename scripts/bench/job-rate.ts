import { join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { type BareDriver, openBareDriver } from "./lab/bare-driver.ts";
import type { Lab } from "./lab/lab.ts";
import { benchSpec, freshId } from "./lab/payload.ts";
import { need } from "./lab/running-cluster.ts";
import { ratio } from "./lab/statistics.ts";
import { connectClient, up } from "./lab/up-cluster.ts";
import type { BenchOptions } from "./options.ts";

type RunCase = { readonly driver: "process" | "docker"; readonly jobs: number };

type JobRate = { readonly perSecond: number; readonly failed: number };

const RUN: readonly RunCase[] = [
  { driver: "process", jobs: 300 },
  { driver: "docker", jobs: 40 },
];

const POLL_MILLIS = 20;
const WAIT_MILLIS_MAX = 60_000;
const WARM_UP_JOBS = 20;
/** The concurrency of three two-core nodes when each job reserves half a core. */
const PARALLEL = 12;

/** End-to-end throughput: jobs that are placed, started, run and reported as finished. */
export async function reportJobRates(lab: Lab, options: BenchOptions): Promise<void> {
  for (const one of RUN) {
    const bare = await openBareDriver(one.driver, join(lab.directory, `bare-${one.driver}`));
    if (bare === null) {
      console.log(`! the ${one.driver} driver does not work here: skipped`);
      continue;
    }
    const alone = await rateAlone(bare, one.jobs / 2);
    const { perSecond, failed } = await measureJobRate(lab, one, options.binary);
    console.log(
      `run: ${one.jobs} jobs \`true\`, driver ${one.driver}, submit to the last exit: ` +
        `${perSecond.toFixed(1)} jobs/s; the driver alone, ${PARALLEL} at a time: ` +
        `${alone.toFixed(1)}; ratio ${ratio(perSecond / alone)}` +
        (failed === 0 ? "" : `; ${failed} FAILED`),
    );
  }
}

async function rateAlone(bare: BareDriver, jobs: number): Promise<number> {
  let left = jobs;
  const from = performance.now();
  const work = async (): Promise<void> => {
    while (left > 0) {
      left -= 1;
      await bare.run();
    }
  };
  await Promise.all(Array.from({ length: PARALLEL }, work));
  return (jobs * 1000) / (performance.now() - from);
}

/** Submits `true` jobs at once to a cluster with workers, and waits until the last has ended. */
async function measureJobRate(
  lab: Lab,
  { driver, jobs }: RunCase,
  binary: string | null,
): Promise<JobRate> {
  const cluster = await up(lab, { name: `up-${driver}`, binary, driver });
  const client = connectClient(cluster);
  try {
    await runAll(client, WARM_UP_JOBS);
    const before = await finishedJobs(client);
    const from = performance.now();
    await runAll(client, jobs);
    const seconds = (performance.now() - from) / 1000;
    const after = await finishedJobs(client);
    return { perSecond: jobs / seconds, failed: after.failed - before.failed };
  } finally {
    client.close();
    await cluster.down();
  }
}

async function runAll(client: Client, jobs: number): Promise<void> {
  const before = await finishedJobs(client);
  const spec = benchSpec("true", ["true"]);
  const submissions = Array.from({ length: jobs }, () => ({ jobId: freshId(), spec }));
  need(await client.submitJobs(submissions));
  const deadline = performance.now() + WAIT_MILLIS_MAX;
  for (;;) {
    const { total } = await finishedJobs(client);
    if (total >= before.total + jobs) return;
    if (performance.now() > deadline) {
      throw new Error(`only ${total - before.total} of ${jobs} jobs finished in time`);
    }
    await Bun.sleep(POLL_MILLIS);
  }
}

async function finishedJobs(
  client: Client,
): Promise<{ readonly total: number; readonly failed: number }> {
  const { counts } = need(await client.getStatus());
  const failed = (counts?.failed ?? 0) + (counts?.cancelled ?? 0);
  return { total: (counts?.completed ?? 0) + failed, failed };
}
