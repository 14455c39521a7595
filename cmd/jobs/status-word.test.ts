import { afterAll, beforeAll, expect, test } from "bun:test";
import { LiveCluster, newJobId, specOf, value } from "../../engine/api/testing/live-cluster.ts";
import type { Client, Job } from "../../engine/client/client.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import type { World } from "../cli/world.ts";
import { printStatusWord } from "./status-word.ts";

const { signal } = new AbortController();
let cluster: LiveCluster;
let client: GrpcClient;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  client = await cluster.client();
  await cluster.leader(client);
});
afterAll(() => cluster.stop());

async function status(id: string, stubs: Partial<Client> = {}) {
  const printed = { out: "", err: "" };
  const into = (stream: keyof typeof printed) => (text: string) => {
    printed[stream] += text;
  };
  const world = { out: into("out"), err: into("err"), interrupted: signal } as unknown as World;
  const args = { positionals: [id], jobCommand: [] };
  expect(await printStatusWord({ ...client, ...stubs }, { args, world })).toBe(0);
  return printed;
}

async function submit(spec: JobSpec, isReached: (job: Job) => boolean): Promise<string> {
  const jobId = newJobId();
  value(await client.submitJob({ jobId, spec }));
  for (;;) {
    const { job } = value(await client.getJob(jobId));
    if (job !== undefined && isReached(job)) return jobId;
    await Bun.sleep(5);
  }
}

const isIn = (wanted: string) => (job: Job) => job.state === wanted;
const RUNNING = { out: "running\n", err: "" };

test("a completed job is a success, also once it is removed", async () => {
  const id = await submit(specOf("echo"), isIn("completed"));

  expect(await status(id)).toEqual({ out: "success\n", err: "" });
  value(await client.removeJob(id));
  expect(await status(id)).toEqual({ out: "success\n", err: "" });
});

test("a completed job has its note on standard error", async () => {
  const id = await submit(specOf("echo"), isIn("completed"));
  const selectJobs: Client["selectJobs"] = async (...request) => {
    const found = value(await client.selectJobs(...request));
    const targets = found.targets.map(({ job, ...target }) => ({
      ...target,
      job: job && { ...job, detail: "nl stopped a daemon" },
    }));
    return ok({ ...found, targets });
  };

  const printed = await status(id, { selectJobs });

  expect(printed).toEqual({ out: "success\n", err: `nl: ${id} completed: nl stopped a daemon\n` });
});

test("an unknown job has failed", async () => {
  const id = newJobId();

  expect(await status(id)).toEqual({ out: "failed\n", err: `nl: job ${id} not found\n` });
});

test("a failed job has its cause on standard error", async () => {
  const id = await submit(specOf("exit", "7"), isIn("failed"));

  expect(await status(id)).toEqual({ out: "failed\n", err: `nl: ${id} exited with code 7\n` });
});

test("a job is running until it is cancelled", async () => {
  const id = await submit(specOf("hold"), isIn("running"));

  expect(await status(id)).toEqual(RUNNING);
  value(await client.cancelJob(id));
  value(await client.waitJob(id, signal));
  expect((await status(id)).out).toBe("failed\n");
});

test("a job that waits for a retry or is held is running", async () => {
  const spec = specOf("exit", "1");
  const retries = { ...spec.retries, count: 1, backoffMillis: 60_000, maxBackoffMillis: 60_000 };
  const id = await submit({ ...spec, retries }, ({ reason }) => reason === "backoff");

  expect(await status(id)).toEqual(RUNNING);
  value(await client.holdJob(id));
  expect(await status(id)).toEqual(RUNNING);
});

test("no word is printed for a mistyped name, or if the cluster does not respond", async () => {
  const silent = async () => err(nlError("no_leader", "no leader"));

  await expect(status("nightly")).rejects.toThrow("no job, flow or schedule matches");
  await expect(status(newJobId(), { selectJobs: silent })).rejects.toThrow("no leader");
});
