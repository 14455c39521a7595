import { randomBytes } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Job } from "../../engine/client/client.ts";
import { mintJobId } from "../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../engine/model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { readAllOutput } from "../cluster/harness/read-all-output.ts";
import { until } from "../cluster/harness/until.ts";
import { check, type Year } from "./year.ts";
import { must, type User } from "./year-cluster.ts";
import { MIB } from "./year-disk.ts";

/** A file whose content the ledger knows, because it has made it. */
export type KnownFile = { readonly bytes: number; readonly hash: string };

const WAIT_MILLIS = 60_000;
/** The small disk is in memory, so what a job writes to it counts as the job's memory. */
const RESOURCES = { ...SPEC_DEFAULTS.resources, cpuMillis: 500, memoryBytes: 512 * MIB };

export const WORLD = { source: "world", target: "/world", readOnly: false };
export const USER_CACHE = { source: "user-cache", target: "/cache", readOnly: false };
export const IN_DOCKER = { driver: "docker", image: "alpine:latest" } as const;

export const newJobId = () => mintJobId((n) => Math.floor(Math.random() * n));

/** Puts random data into the volume `world`. */
export function createFile(year: Year, name: string, bytes: number): KnownFile {
  const data = randomBytes(Math.round(bytes));
  writeFileSync(join(year.cluster.world, name), data);
  return { bytes: data.length, hash: Bun.SHA256.hash(data, "hex") };
}

export const removeFile = (year: Year, name: string): void =>
  rmSync(join(year.cluster.world, name));

/** Submits a shell line that runs in a process sandbox with the volume `world`. */
export async function submit(
  year: Year,
  user: User,
  { run, ...fields }: Partial<JobSpec> & { readonly name: string; readonly run: string },
): Promise<string> {
  const spec = {
    ...SPEC_DEFAULTS,
    command: ["sh", "-ec", run],
    image: "",
    env: {},
    labels: {},
    driver: "process",
    resources: RESOURCES,
    volumes: [WORLD],
    ...fields,
  } as const;
  return must(await year.cluster.client(user).submitJob({ jobId: newJobId(), spec })).jobId;
}

export async function awaitJob(year: Year, jobId: string): Promise<Job> {
  const signal = AbortSignal.timeout(WAIT_MILLIS);
  const ended = await year.cluster.client("admin").waitJob(jobId, signal);
  if (ended.ok && !signal.aborted) return ended.value;
  const { job } = must(await year.cluster.client("admin").getJob(jobId));
  throw new Error(`job ${jobId} is still ${job?.state}: ${job?.waitingFor}`);
}

export async function awaitSuccess(year: Year, jobId: string): Promise<Job> {
  const job = await awaitJob(year, jobId);
  check(job.state === "completed", `${job.spec?.name} ${job.state} (${job.reason}): ${job.detail}`);
  return job;
}

/** The hash of a job's only artifact, or why it cannot be read. */
export async function readHash(year: Year, user: User, jobId: string): Promise<string> {
  const hasher = new Bun.SHA256();
  const request = { jobId, attempt: 0, path: "", list: false };
  const signal = AbortSignal.timeout(WAIT_MILLIS);
  for await (const chunk of year.cluster.client(user).readArtifacts(request, signal)) {
    if (!chunk.ok) return `${chunk.error.code}: ${chunk.error.message}`;
    hasher.update(chunk.value.data);
  }
  return hasher.digest("hex");
}

/**
 * Runs `disturb` during another user's job, which has written a small file and keeps printing. The
 * job must complete in one attempt, with all of its output.
 */
export async function withBystander(year: Year, disturb: () => Promise<void>): Promise<void> {
  const flag = `stop-${newJobId()}`;
  const jobId = await submit(year, "bob", {
    name: "bystander",
    env: { TMPDIR: "/tmp" },
    run: `head -c 100000 /dev/zero >/tmp/small; i=0
      until [ -e /world/${flag} ]; do echo $((i += 1)); sleep 0.1; done; echo "$i lines"`,
  });
  const client = () => year.cluster.client("bob");
  await until("the bystander runs", async () => {
    return must(await client().getJob(jobId)).job?.state === "running";
  });
  try {
    await disturb();
  } finally {
    createFile(year, flag, 0);
  }
  const { attempts } = await awaitSuccess(year, jobId);
  removeFile(year, flag);
  const ran = attempts.filter(({ state }) => state !== "declined").length;
  check(ran === 1, `the bystander needed ${ran} attempts`);
  const { stdout, skippedBytes } = await readAllOutput(client(), jobId);
  const count = Number(/(\d+) lines\n$/.exec(stdout)?.[1]);
  const lines = Array.from({ length: count || 0 }, (_, i) => `${i + 1}\n`).join("");
  check(stdout === `${lines}${count} lines\n`, `the bystander lost output (${skippedBytes} bytes)`);
}
