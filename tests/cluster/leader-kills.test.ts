import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import type { Job } from "../../engine/client/client.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { TEST_MILLIS } from "../support/test-settings.ts";
import { runsTier } from "../support/tier.ts";
import { newJob } from "./harness/jobs.ts";
import { Lab } from "./harness/lab.ts";
import { listAll } from "./harness/list-all.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { readAllOutput } from "./harness/read-all-output.ts";
import { until } from "./harness/until.ts";
import { Witness } from "./harness/witness.ts";

/** The leader is repeatedly killed with -9 while clients submit and jobs run (S1, S3, S5, S9). */

/** `KILLS=50 scripts/bun test ./tests/cluster/leader-kills.test.ts` takes some five minutes. */
const KILLS = Number(process.env["KILLS"] ?? (runsTier("release") ? 12 : 2));
const CLIENTS = runsTier("release") ? 16 : 4;
/** A client submits this many jobs, waits for the last one, and repeats. */
const ROW = 3;
/** The rows of each client for one kill. A limit makes the cost independent of the machine. */
const ROWS_MAX = runsTier("release") ? Infinity : 3;
/** The least time for which a killed node stays down. It always misses an election and a write. */
const AWAY_MILLIS = runsTier("release") ? 3_000 : 0;
/** The maximum lag of a restarted node that counts as caught up and part of the quorum. */
const LAG_MAX = 64;

const lab = new Lab();
const witness = new Witness(lab.path("witness"));
const stopFile = lab.path("stop");
const cluster = await LocalCluster.allocate(lab, "dev");

const short = { driver: "plain", resources: { cpu: 0.1 }, run: witness.script("sleep 0.05") };
const long = {
  ...short,
  name: "long",
  // On a slow machine a node may be away for longer than its lease lasts.
  on_lost: "wait",
  run: witness.script(
    `i=0; while [ ! -e ${stopFile} ]; do echo tick $i; i=$((i+1)); sleep 0.1; done; echo last $i`,
  ),
};

const acked: string[] = [];
const rejected: string[] = [];
let longIds: readonly string[] = [];
let jobs = new Map<string, Job>();

beforeAll(
  async () => {
    const up = await cluster.up("--driver", "plain");
    expect(up.code, up.stderr).toBe(0);
    const control = cluster.client();
    longIds = await startLongJobs(control);
    const clients = Array.from({ length: CLIENTS }, () => cluster.client());

    for (let kill = 0; kill < KILLS; kill++) {
      const leader = await cluster.leader();
      const before = acked.length;
      let isFinished = false;
      const load = clients.map((client) => keepSubmitting(client, () => isFinished));
      await until("the clients have begun", () => acked.length >= before + CLIENTS);
      await killLeader(leader, control);
      isFinished = true;
      await Promise.all(load);
    }
    writeFileSync(stopFile, "");
    await until("every job is over", () => nothingLive(control), 120_000);
    jobs = new Map((await listAll(control)).map((job) => [job.id, job]));
  },
  TEST_MILLIS + KILLS * 20_000,
);

afterAll(() => lab.close());

describe(`kill -9 of the leader, ${KILLS} times, with ${CLIENTS} clients and running jobs`, () => {
  test("clients fail over by themselves: every submission succeeds", () => {
    expect(rejected).toEqual([]);
    expect(acked.length).toBeGreaterThan(KILLS + CLIENTS);
  });

  test("no acked job is lost, and each has completed (S1)", () => {
    expect(acked.filter((id) => !jobs.has(id))).toEqual([]);
    expect(acked.filter((id) => jobs.get(id)?.state !== "completed")).toEqual([]);
  });

  test("only acked jobs ran, and all of them ran to completion", () => {
    const ran = new Set(witness.events().map(({ job }) => job));
    const known = new Set([...acked, ...longIds]);

    expect([...ran].filter((id) => !known.has(id))).toEqual([]);
    expect([...known].filter((id) => !ran.has(id))).toEqual([]);
    expect(witness.unfinished()).toEqual([]);
  });

  test("no attempt starts twice (S3)", () => {
    expect(witness.startedTwice()).toEqual([]);
  });

  test("no two attempts of a job overlap (S5)", () => {
    expect(witness.overlapping()).toEqual([]);
  });

  test("running tasks survive the kills of their nodes, with complete output", async () => {
    const client = cluster.client();
    for (const id of longIds) {
      const attempts = await attemptsOf(client, id);
      const { stdout, skippedBytes } = await readAllOutput(client, id);
      const lines = stdout.trimEnd().split("\n");
      const ticks = lines.length - 1;

      expect(skippedBytes).toBe(0);
      expect(lines).toEqual([
        ...Array.from({ length: ticks }, (_, i) => `tick ${i}`),
        `last ${ticks}`,
      ]);
      expect(attempts.map(({ cause, end }) => ({ cause, end }))).toEqual([
        { cause: "first", end: "exited" },
      ]);
    }
  });

  test("all three nodes end in the same state", async () => {
    const clients = cluster.addresses.map((address) => cluster.client([address]));
    const hashes = await until("the nodes have applied the same entries", async () => {
      const all = await Promise.all(clients.map((client) => client.getStatus()));
      const states = all.map((one) => (one.ok ? one.value : null));
      const indexes = new Set(states.map((state) => state?.appliedIndex));
      return (
        indexes.size === 1 && !states.includes(null) && states.map((state) => state?.stateHash)
      );
    });

    expect(new Set(hashes).size).toBe(1);
    expect(hashes).toHaveLength(3);
  });
});

/** One job per node, so that every kill hits the agent of a running task. */
async function startLongJobs(client: GrpcClient): Promise<readonly string[]> {
  const all = cluster.nodeIds.map((node) => newJob({ ...long, prefer: { node } }));
  for (const job of all) expect((await client.submitJob(job)).ok).toBe(true);
  const ids: readonly string[] = all.map(({ jobId }) => jobId);
  await until("the long jobs run", () => {
    const started = new Set(witness.events().map(({ job }) => job));
    return ids.every((id) => started.has(id));
  });
  return ids;
}

async function keepSubmitting(client: GrpcClient, isFinished: () => boolean): Promise<void> {
  for (let row = 0; row < ROWS_MAX && !isFinished(); row++) {
    let last = "";
    for (let i = 0; i < ROW; i++) last = await submit(client);
    await client.waitJob(last, AbortSignal.timeout(TEST_MILLIS));
  }
}

async function submit(client: GrpcClient): Promise<string> {
  const job = newJob(short);
  const answer = await client.submitJob(job);
  if (answer.ok) acked.push(job.jobId);
  else rejected.push(`${job.jobId} ${answer.error.code}: ${answer.error.message}`);
  return job.jobId;
}

/** Kills the leader, awaits the next acked write, and restarts it. */
async function killLeader(leader: string, control: GrpcClient): Promise<void> {
  // Like a real client, the probe knows the previous leader.
  const probe = cluster.client();
  await submit(probe);
  const stopped = cluster.kill(leader);
  const killedAt = performance.now();
  await submit(probe);
  await stopped;
  probe.close();
  await Bun.sleep(AWAY_MILLIS - (performance.now() - killedAt));
  cluster.start(leader);
  await until(`${leader} has caught up`, () => hasCaughtUp(control, leader));
}

async function hasCaughtUp(control: GrpcClient, id: string): Promise<boolean> {
  const status = await control.getStatus();
  const peer = status.ok ? status.value.peers.find(({ nodeId }) => nodeId === id) : undefined;
  const hasRole = peer?.role === "follower" || peer?.role === "leader";
  return hasRole && peer.known && peer.active && peer.lag < LAG_MAX;
}

async function nothingLive(client: GrpcClient): Promise<boolean> {
  const status = await client.getStatus();
  if (!status.ok || status.value.counts === undefined) return false;
  const { pending, assigned, running } = status.value.counts;
  return pending + assigned + running === 0;
}

async function attemptsOf(client: GrpcClient, id: string) {
  const found = await client.getJob(id);
  return found.ok ? (found.value.job?.attempts ?? []) : [];
}
