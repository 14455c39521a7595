import { afterAll, beforeAll, expect, test } from "bun:test";
import { renameSync, rmSync } from "node:fs";
import { nodeDirectory } from "../../cmd/data-root/cluster-file.ts";
import type { NodeId, PeerId, UnixMillis } from "../../engine/model/ids.ts";
import { recoverNode } from "../../engine/offline/recover-node.ts";
import { openStoppedNode } from "../../engine/offline/stopped-node.ts";
import { newJob } from "./harness/jobs.ts";
import { startJoining } from "./harness/joining-agent.ts";
import { Lab } from "./harness/lab.ts";
import { listAll } from "./harness/list-all.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { isAlive } from "./harness/processes.ts";
import { until } from "./harness/until.ts";

/**
 * A node is recovered alone, but the others were not lost and return at their old addresses.
 * Like one that 1.4.0 has recovered, it has no record of the recovery, so they do not yield.
 */

const HTTP_OFFSET = 10;
/** More terms than the other nodes' elections use in this test. */
const RECOVERIES = 50;
/** A node accepts its removal after four election timeouts; this is more than twice that. */
const BELIEVED_MILLIS = 10_000;

const lab = new Lab();
let cluster: LocalCluster;
let alone = "";
let others: readonly string[] = [];
/** Jobs that were acked before, only by the others, and only by the recovered node. */
let [before, theirs, own] = ["", "", ""];

beforeAll(async () => {
  cluster = await LocalCluster.serving(lab, "dev");
  const leader = await cluster.leader();
  alone = cluster.nodeIds.find((id) => id !== leader) ?? "";
  others = cluster.nodeIds.filter((id) => id !== alone);
  before = await submitAt(leader);
  await until(`${alone} has it, too`, async () => (await jobsAt(alone)).includes(before));
  await end(alone);
  theirs = await submitAt(leader);
  for (const id of others) {
    await end(id);
    renameSync(nodeDirectory(cluster.root, id), lab.path(`${id}-moved`));
  }
  const directory = nodeDirectory(cluster.root, alone);
  expect(await cluster.nl(["cluster", "recover", "--dir", directory, "-y"])).toMatchObject({
    code: 0,
  });
  for (let count = 0; count < RECOVERIES; count++) recoverAgain(directory, `again-${count}`);
  rmSync(`${directory}/recoveries`);
  for (const id of others) {
    renameSync(lab.path(`${id}-moved`), nodeDirectory(cluster.root, id));
  }
});

afterAll(async () => {
  cluster.closeClients();
  await lab.close();
});

test("two clusters continue, each with its own acked jobs and its own terms", async () => {
  for (const id of others) cluster.serve(id);
  const leader = await until("the others have a leader", async () => {
    const [first, second] = await Promise.all(others.map(leaderAt));
    return first === second && others.includes(first ?? "") && first;
  });
  // From startup, it is contacted by a leader among its former members.
  cluster.serve(alone);
  await until(`${alone} leads itself`, async () => (await leaderAt(alone)) === alone);
  own = await submitAt(alone);
  await submitAt(leader ?? "");
  await until("the recovered node has nobody else on record", async () => {
    return String(await membersAt(alone)) === alone;
  });

  expect(await jobsAt(alone)).toEqual([before, own].sort());
  for (const id of others) {
    expect(await jobsAt(id)).toEqual(expect.arrayContaining([before, theirs]));
    expect(await jobsAt(id)).not.toContain(own);
    expect((await statusAt(id)).term).toBeLessThan(RECOVERIES);
  }
  expect((await statusAt(alone)).term).toBeGreaterThan(RECOVERIES);
});

test("each cluster warns of the other, and names its servers", async () => {
  const warningsAt = async (id: string) => (await statusAt(id)).warnings.join("\n");

  for (const id of others) {
    await until(`${alone} names ${id}`, async () =>
      (await warningsAt(alone)).includes(`${id} (${cluster.addressOf(id)})`),
    );
    await until(`${id} names ${alone}`, async () =>
      (await warningsAt(id)).includes(`${alone} (${cluster.addressOf(alone)})`),
    );
    expect(await warningsAt(id)).toContain("may run twice");
  }
});

test("a node that is long without a leader is not stopped by the one that removed it", async () => {
  const [first = "", second = ""] = others;
  await end(second);
  const pid = cluster.agentPid(first);
  await until(`${first} has no leader`, async () => (await leaderAt(first)) === "");
  await Bun.sleep(BELIEVED_MILLIS);

  expect(isAlive(pid)).toBe(true);
  cluster.serve(second);
  await until("both have a leader again", async () => others.includes(await leaderAt(first)));
});

test("new nodes join the recovered one, and vote", async () => {
  const client = cluster.client([cluster.addressOf(alone)]);
  const made = await client.createJoinToken({ lifetimeMillis: 0, uses: 1 });
  const at = cluster.nodeIds.indexOf(alone);
  const http = `127.0.0.1:${cluster.portBase + HTTP_OFFSET + at}`;
  const listen = `127.0.0.1:${cluster.portBase + 5}`;
  const token = made.ok ? made.value.token : "";
  startJoining(lab, lab.path("n4"), ["--join", token, "--addr", http, "--listen", listen]);

  await until("n4 votes", async () => {
    const listed = await client.listMembers();
    const members = listed.ok ? listed.value.members : [];
    return members.find(({ nodeId }) => nodeId === "n4")?.role === "voter";
  });
  const newcomer = cluster.client([listen]);
  const jobs = await listAll(newcomer);
  expect(jobs.map(({ id }) => id).sort()).toEqual([before, own].sort());
});

/** Each recovery uses a later term. */
function recoverAgain(directory: string, storeId: string): void {
  const peerId = Number(alone.slice(1)) as PeerId;
  const opened = openStoppedNode(directory, { nodeId: alone as NodeId, peerId });
  if (!opened.ok) throw new Error(opened.error.detail);
  const recovered = recoverNode(opened.value, Date.now() as UnixMillis, storeId);
  expect([recovered.ok, opened.value.log.close().ok]).toEqual([true, true]);
}

async function end(id: string): Promise<void> {
  const pid = cluster.agentPid(id);
  cluster.signal(id, "SIGTERM");
  await until(`${id} has stopped`, () => !isAlive(pid));
}

async function statusAt(id: string) {
  const client = cluster.client([cluster.addressOf(id)]);
  const status = await client.getStatus();
  client.close();
  if (!status.ok || status.value.nodeId !== id) throw new Error(`${id} does not answer`);
  return status.value;
}

const leaderAt = async (id: string): Promise<string> => (await statusAt(id)).leaderId;

async function submitAt(id: string): Promise<string> {
  const client = cluster.client([cluster.addressOf(id)]);
  const job = newJob({ run: "true" });
  const submitted = await client.submitJob(job);
  client.close();
  expect(submitted).toMatchObject({ ok: true });
  return job.jobId;
}

async function jobsAt(id: string): Promise<readonly string[]> {
  const client = cluster.client([cluster.addressOf(id)]);
  const jobs = await listAll(client);
  client.close();
  return jobs.map(({ id: jobId }) => jobId).sort();
}

async function membersAt(id: string): Promise<readonly string[]> {
  const client = cluster.client([cluster.addressOf(id)]);
  const listed = await client.listMembers();
  client.close();
  return listed.ok ? listed.value.members.map(({ nodeId }) => nodeId) : [];
}
