import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { runsTier } from "../support/tier.ts";
import { newJob } from "./harness/jobs.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/**
 * What clients see while leadership moves or a node is down. `bun run bench failover` measures
 * many rounds; here each case must complete without a timeout.
 */

const CLIENTS = 16;
const ROUNDS = runsTier("release") ? 3 : 1;
const ELECTION_MILLIS_MIN = 1_000;
/** Longer than an election timeout. */
const AWAY_MILLIS = 3_000;

const lab = new Lab();
let cluster: LocalCluster;
let control: GrpcClient;

beforeAll(async () => {
  cluster = await LocalCluster.serving(lab, "dev");
  control = cluster.client();
});

afterAll(() => lab.close());

/** Starts sequential writers that record failures. */
function startWriters() {
  const failures: string[] = [];
  let isFinished = false;
  let acked = 0;
  const running = Array.from({ length: CLIENTS }, async () => {
    const client = cluster.client();
    while (!isFinished) {
      const answer = await client.submitJob(newJob({ run: "true" }));
      if (!answer.ok) failures.push(`${answer.error.code}: ${answer.error.message}`);
      acked += answer.ok ? 1 : 0;
    }
    client.close();
  });
  return {
    acked: () => acked,
    async stop() {
      isFinished = true;
      await Promise.all(running);
      return { failures };
    },
  };
}

async function currentTerm(): Promise<number> {
  const status = await control.getStatus();
  return status.ok ? status.value.term : Number.NaN;
}

async function followers(): Promise<readonly string[]> {
  const leader = await cluster.leader();
  return cluster.nodeIds.filter((id) => id !== leader);
}

/** A dead node counts as active for a while, so the node itself is queried. */
async function isBack(id: string): Promise<void> {
  const client = cluster.client([cluster.addressOf(id)]);
  await until(`${id} follows`, async () => {
    const status = await client.getStatus();
    return status.ok && status.value.nodeId === id && status.value.leaderId !== "";
  });
  client.close();
  await allFollow();
}

const allFollow = (): Promise<true> =>
  until("both followers are close", async () => {
    const status = await control.getStatus();
    return (
      status.ok &&
      status.value.ready &&
      status.value.peers.every((peer) => peer.lag < 64 && peer.active)
    );
  });

describe("clients that write continuously", () => {
  test("lose nothing to a planned transfer", async () => {
    for (let round = 0; round < ROUNDS; round++) {
      await allFollow();
      const [to = ""] = await followers();
      const writers = startWriters();
      await until("they write", () => writers.acked() > 10 * CLIENTS);

      const moved = await control.transferLeader(to);
      const after = writers.acked();
      await until("they go on", () => writers.acked() > after + 10 * CLIENTS);
      const { failures } = await writers.stop();

      expect(moved).toMatchObject({ ok: true, value: { leaderId: to } });
      expect(failures).toEqual([]);
    }
  });

  test("lose nothing to a follower that is killed", async () => {
    await allFollow();
    const term = await currentTerm();
    const [victim = ""] = await followers();
    const writers = startWriters();
    await until("they write", () => writers.acked() > 10 * CLIENTS);

    await cluster.kill(victim);
    const after = writers.acked();
    await until(
      "they go on",
      () => writers.acked() > after + (runsTier("release") ? 50 : 15) * CLIENTS,
    );
    const { failures } = await writers.stop();
    cluster.serve(victim);
    await isBack(victim);

    expect(failures).toEqual([]);
    expect(await currentTerm()).toBe(term);
  });
});

describe("a process that is frozen and resumed (P46)", () => {
  test("a follower: no election starts", async () => {
    await allFollow();
    const term = await currentTerm();
    const [victim = ""] = await followers();

    cluster.signal(victim, "SIGSTOP");
    await Bun.sleep(AWAY_MILLIS);
    cluster.signal(victim, "SIGCONT");
    await allFollow();
    await Bun.sleep(AWAY_MILLIS);

    expect(await currentTerm()).toBe(term);
  });

  test("a leader: another is elected, and keeps its term when the first resumes", async () => {
    await allFollow();
    const frozen = await cluster.leader();
    await control.submitJob(newJob({ run: "true" }));

    cluster.signal(frozen, "SIGSTOP");
    const from = performance.now();
    const answer = await control.submitJob(newJob({ run: "true" }));
    const waited = performance.now() - from;
    const next = await cluster.leader();
    const term = await currentTerm();
    cluster.signal(frozen, "SIGCONT");
    await allFollow();
    await Bun.sleep(AWAY_MILLIS);

    console.log(`    SIGSTOP of the leader to next acked write: ${Math.round(waited)} ms`);
    expect(answer.ok).toBe(true);
    expect(next).not.toBe(frozen);
    expect(await currentTerm()).toBe(term);
    expect(await cluster.leader()).toBe(next);
  });

  test("a leader frozen for less than an election timeout stays leader", async () => {
    // On a busy machine a pause may last longer than intended.
    const { leader, term } = await until("a pause was short", async () => {
      await allFollow();
      const before = { leader: await cluster.leader(), term: await currentTerm() };
      const from = performance.now();
      cluster.signal(before.leader, "SIGSTOP");
      await Bun.sleep(500);
      cluster.signal(before.leader, "SIGCONT");
      return performance.now() - from < ELECTION_MILLIS_MIN - 300 && before;
    });
    await allFollow();
    await Bun.sleep(AWAY_MILLIS);

    expect(await currentTerm()).toBe(term);
    expect(await cluster.leader()).toBe(leader);
  });
});

describe("a node that never campaigns", () => {
  test("follows, leads after a transfer, and does not lead again after it dies", async () => {
    await allFollow();
    const [nonCandidate = "", other = ""] = await followers();
    await cluster.kill(nonCandidate);
    cluster.serve(nonCandidate, "--no-campaign");
    await isBack(nonCandidate);
    const candidate = await cluster.leader();

    const moved = await control.transferLeader(nonCandidate);
    await allFollow();
    const reported = await cluster.leader();
    await cluster.kill(nonCandidate);
    const next = await until("another leads", async () => {
      const leader = await cluster.leader();
      return leader !== nonCandidate && leader;
    });
    cluster.serve(nonCandidate, "--no-campaign");
    await isBack(nonCandidate);

    expect(moved.ok).toBe(true);
    expect(reported).toBe(nonCandidate);
    expect([candidate, other]).toContain(next);
  });
});
