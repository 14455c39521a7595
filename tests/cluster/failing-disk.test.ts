import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { nodeLog } from "../../cmd/data-root/cluster-file.ts";
import { logBytes, logSince } from "../../cmd/data-root/node-process.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { isMissing } from "../support/requirements.ts";
import { newJob } from "./harness/jobs.ts";
import { Lab } from "./harness/lab.ts";
import { listAll } from "./harness/list-all.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { paceWriter } from "./harness/pace-writer.ts";
import { isAlive } from "./harness/processes.ts";
import { program } from "./harness/program.ts";
import { Syscalls } from "./harness/syscalls.ts";
import { until } from "./harness/until.ts";

/** The disk of the leader fails, or hangs, while clients submit (S17, P28). */

const SYNCS = ["fsync", "fdatasync"];
const WRITERS = 4;

const acked: string[] = [];
const agents = new Map<string, Bun.Subprocess>();
let lab: Lab;
let cluster: LocalCluster;
let client: GrpcClient;
let isFinished = false;
let writers: readonly Promise<void>[] = [];

describe.skipIf(isMissing("strace"))("a leader whose disk", () => {
  beforeAll(async () => {
    lab = new Lab();
    cluster = await LocalCluster.allocate(lab, "dev");
    await cluster.found();
    for (const id of cluster.nodeIds) startAgent(id);
    await cluster.leader();
    client = cluster.client();
    writers = Array.from({ length: WRITERS }, () => keepSubmitting());
    await until("clients are answered", () => acked.length > 20);
  });

  afterAll(async () => {
    isFinished = true;
    await Promise.all(writers);
    cluster.closeClients();
    await lab.close();
  });

  test("hangs steps down, reports it and keeps running; the others continue", async () => {
    const leader = await cluster.leader();
    const injection = await Syscalls.inject(cluster.agentPid(leader), {
      calls: SYNCS,
      effect: "delay_enter=2500000",
    });

    const next = await until("another node leads", async () => {
      const status = await otherThan(leader).getStatus();
      return status.ok && status.value.leaderId !== leader && status.value.leaderId;
    });
    await untilAcked(20);
    const warning = await until(`${leader} says what is the matter`, async () => {
      const status = await cluster.client([cluster.addressOf(leader)]).getStatus();
      return status.ok && (status.value.warnings.find((message) => /disk/.test(message)) ?? false);
    });
    await injection.stop();

    expect(next).not.toBe(leader);
    expect(warning).toMatch(/a disk write is taking longer .*: this node cannot be elected/);
    expect(agents.get(leader)?.exitCode).toBeNull();
    await untilBack(leader);
  });

  test("fails exits with code 74 and a message; its tasks and the others continue", async () => {
    const leader = await cluster.leader();
    const task = await runningOn(leader);
    const host = cluster.taskHostPid(leader);
    const from = logBytes(cluster.root, leader);

    await Syscalls.inject(cluster.agentPid(leader), { calls: SYNCS, effect: "error=EIO" });
    const code = await agents.get(leader)?.exited;
    const output = logSince(cluster.root, leader, from).filter((line) => line.startsWith("error:"));
    await untilAcked(20);

    expect(code).toBe(74);
    expect(output).toHaveLength(1);
    expect(output[0]).toMatch(
      /^error: the log store failed .*(log\.sqlite|mark) failed: .*start the node again/,
    );
    expect(isAlive(host)).toBe(true);
    startAgent(leader);
    await untilBack(leader);
    const found = await client.getJob(task);
    const job = found.ok ? found.value.job : undefined;
    expect({ state: job?.state, attempts: job?.attempts.length }).toEqual({
      state: "running",
      attempts: 1,
    });
  });

  test("reports a quota only at a sync, as NFS does, waits for space and continues", async () => {
    const leader = await cluster.leader();
    const injection = await Syscalls.inject(cluster.agentPid(leader), {
      calls: SYNCS,
      effect: "error=EDQUOT",
    });

    await until("another node leads", async () => {
      const status = await otherThan(leader).getStatus();
      return status.ok && status.value.leaderId !== leader && status.value.leaderId;
    });
    await untilAcked(20);
    await injection.stop();

    expect(agents.get(leader)?.exitCode).toBeNull();
    await untilBack(leader);
  });

  test("failed has lost no acked job", async () => {
    isFinished = true;
    await Promise.all(writers);

    const known = new Set((await listAll(client)).map(({ id }) => id));

    expect(acked.filter((id) => !known.has(id))).toEqual([]);
  });

  test("fails during startup exits with the same code", async () => {
    const id = await cluster.leader();
    agents.get(id)?.kill("SIGTERM");
    await agents.get(id)?.exited;
    const from = logBytes(cluster.root, id);
    const calls = SYNCS.join(",");

    startAgent(id, [
      ...["strace", "-f", "-q", "-o", "/dev/null"],
      ...["-e", `trace=${calls}`, "-e", `inject=${calls}:error=EIO`],
    ]);

    expect(await agents.get(id)?.exited).toBe(74);
    const output = logSince(cluster.root, id, from).filter((line) => /^(error|code):/.test(line));
    expect(output).toEqual([expect.stringContaining(" failed: "), "code: disk_failed"]);
  });
});

/** Starts the agent as `nl up` does, but as a child process, to get its exit code. */
function startAgent(id: string, under: readonly string[] = []): void {
  const log = openSync(nodeLog(cluster.root, id), "a", 0o600);
  const command = program("agent", "--dir", join(cluster.root, id), "--driver", "plain");
  const agent = Bun.spawn([...under, ...command], {
    env: { ...cluster.env },
    stdin: "ignore",
    stdout: log,
    stderr: log,
  });
  closeSync(log);
  agents.set(id, agent);
}

async function keepSubmitting(): Promise<void> {
  while (!isFinished) {
    const job = newJob({ run: "true", driver: "plain", resources: { cpu: 0.01 } });
    const submitted = await client.submitJob(job);
    if (submitted.ok) acked.push(job.jobId);
    await paceWriter();
  }
}

async function untilAcked(more: number): Promise<void> {
  const from = acked.length;
  await until(`${more} more jobs are acked`, () => acked.length >= from + more);
}

const otherThan = (id: string): GrpcClient =>
  cluster.client(
    cluster.nodeIds.filter((other) => other !== id).map((other) => cluster.addressOf(other)),
  );

/** Starts a job that runs on this node until the lab closes, however long its agent is down. */
async function runningOn(id: string): Promise<string> {
  const { jobId, spec } = newJob({
    run: "sleep 600",
    driver: "plain",
    resources: { cpu: 0.01 },
    on_lost: "wait",
    require: { node: id },
  });
  await client.submitJob({ jobId, spec });
  return until(`a job runs on ${id}`, async () => {
    const found = await client.getJob(jobId);
    return found.ok && found.value.job?.state === "running" && jobId;
  });
}

/** Waits until the node is a follower again and has nearly caught up, while clients write. */
async function untilBack(id: string): Promise<void> {
  const [own, others] = [cluster.client([cluster.addressOf(id)]), otherThan(id)];
  await until(`${id} agrees with the others`, async () => {
    const [mine, theirs] = await Promise.all([own.getStatus(), others.getStatus()]);
    if (!mine.ok || !theirs.ok) throw new Error(JSON.stringify([mine, theirs]));
    return mine.value.ready && mine.value.appliedIndex >= theirs.value.appliedIndex - 50;
  });
}
