import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { JobsService } from "../../proto/gen/nl/v1/jobs.ts";
import type { Lab, Started } from "./lab/lab.ts";
import { startNl } from "./lab/nl-cluster.ts";
import { createPayload } from "./lab/payload.ts";
import { call, openClient, type Target } from "./lab/raw-client.ts";
import { pollUntil } from "./lab/running-cluster.ts";

type Heap = { readonly heapBytes: number; readonly rssBytes: number };

export type PendingCost = {
  readonly jobs: number;
  readonly heapBytesPerJob: number;
  readonly rssBytesPerJob: number;
};

const BATCH_JOBS = 1_000;
const BATCHES_IN_FLIGHT = 8;
const CALL_MILLIS = 60_000;
const PROBE_MILLIS = 10_000;
/** Submitted before the first measurement, so that code and caches have reached their size. */
const WARM_UP_JOBS = 10_000;

/** The leader's memory per pending job: its record, its queue entries and its log entry. */
export async function measurePending(
  lab: Lab,
  options: { readonly jobs: number; readonly distinct: boolean },
): Promise<PendingCost> {
  const name = options.distinct ? "pending-distinct" : "pending";
  const cluster = await startNl(lab, name, {
    binary: null,
    profileDirectory: null,
    preload: join(import.meta.dir, "heap-probe.ts"),
  });
  await submitMany(cluster.target, { ...options, jobs: WARM_UP_JOBS });
  const before = await heapOf(lab, cluster.leader);
  await submitMany(cluster.target, options);
  const after = await heapOf(lab, cluster.leader);
  await lab.stop(cluster.processes);
  return {
    jobs: options.jobs,
    heapBytesPerJob: (after.heapBytes - before.heapBytes) / options.jobs,
    rssBytesPerJob: (after.rssBytes - before.rssBytes) / options.jobs,
  };
}

async function submitMany(
  target: Target,
  { jobs, distinct }: { readonly jobs: number; readonly distinct: boolean },
): Promise<void> {
  const client = openClient(target);
  const payload = createPayload({ distinct });
  const { path, responseDeserialize } = JobsService.submitJobs;
  let left = jobs;
  const work = async (): Promise<void> => {
    while (left > 0) {
      const count = Math.min(left, BATCH_JOBS);
      left -= count;
      const request = payload.batchOf(count)();
      const answer = await call(client, path, { request, deadlineMillis: CALL_MILLIS });
      const rejected = responseDeserialize(answer).outcomes.find(({ failure }) => failure);
      if (rejected !== undefined) throw new Error(`rejected: ${rejected.failure?.message}`);
    }
  };
  await Promise.all(Array.from({ length: BATCHES_IN_FLIGHT }, work));
  client.close();
}

async function heapOf(lab: Lab, node: Started): Promise<Heap> {
  const file = join(lab.directory, `heap-${node.pid}.json`);
  rmSync(file, { force: true });
  // Collect twice: the first collection only releases what finalizers still held.
  process.kill(node.pid, "SIGUSR2");
  await Bun.sleep(1_000);
  process.kill(node.pid, "SIGUSR2");
  await Bun.sleep(500);
  return pollUntil(lab, { processes: [node], millis: PROBE_MILLIS }, async () =>
    existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as Heap) : null,
  );
}
