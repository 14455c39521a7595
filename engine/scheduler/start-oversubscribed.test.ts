import { expect, test } from "bun:test";
import { LIMITS } from "../model/limits.ts";
import { AT_DESK } from "../state/testing/personal-worker.ts";
import { job, node } from "../state/testing/test-cluster.ts";
import { plan } from "./plan.ts";
import { PlannedCluster } from "./testing/planned-cluster.ts";
import { WhyWaiting } from "./why-waiting.ts";

const LINE = { ...AT_DESK, oversubscribe: true } as const;
const labels = { "nl.host": "desk", "nl.account/user/alice": "" };
const desk = (): PlannedCluster => new PlannedCluster([{ slots: 2, labels, drivers: ["plain"] }]);
const jobs = (...numbers: number[]) => numbers.map(job);

test("forty jobs start on a full node, behind a queue, whatever their size", () => {
  const cluster = desk();
  cluster.batch("alice", [1, 5], AT_DESK);
  cluster.fill();
  const resources = { cpuMillis: 999_000, memoryBytes: 2 ** 42, pids: 16 };
  cluster.batch("alice", [11, 50], { ...LINE, resources });

  expect(cluster.fill()).toHaveLength(40);
  expect(cluster.cycle(1)).toEqual(jobs(3));
});

test("other jobs get every slot next to them, in the same plan and in later ones", () => {
  const cluster = desk();
  cluster.batch("alice", [1, 3], LINE);
  cluster.batch("alice", [4, 4], AT_DESK);
  expect(cluster.fill()).toEqual(jobs(1, 2, 3, 4));

  cluster.batch("alice", [5, 6], AT_DESK);

  expect(cluster.fill()).toEqual(jobs(5));
  expect(cluster.cycle(3)).toEqual([]);
  expect(cluster.state.heldOn(node(1))).toMatchObject({ slots: 2, oversubscribed: 0 });
});

test("they wait for a quota", () => {
  const cluster = desk();
  cluster.run({ kind: "set-quota", user: "alice", running: 3, jobs: 0, share: 0 });
  cluster.batch("alice", [1, 9], LINE);

  expect(cluster.fill()).toEqual(jobs(1, 2, 3));
  expect(cluster.cycle(1)).toEqual(jobs(4));
});

test("they do not start on a node that is silent", () => {
  const cluster = desk();
  cluster.batch("alice", [1, 1], LINE);
  cluster.suspects.add(node(1));

  expect(cluster.fill()).toEqual([]);
});

test("they start on a low disk, unless they store files", () => {
  const cluster = desk();
  cluster.batch("alice", [1, 1], { ...LINE, outputs: "required" });
  cluster.batch("alice", [2, 2], AT_DESK);
  cluster.batch("alice", [3, 3], LINE);
  cluster.lowOnDisk.add(node(1));

  expect(cluster.fill()).toEqual(jobs(3));
});

test("a retry waits for its backoff, but not for a slot", () => {
  const cluster = desk();
  const retries = {
    count: 1,
    backoffMillis: 5_000,
    maxBackoffMillis: 5_000,
    onExit: [],
    notOnExit: [],
  };
  cluster.batch("alice", [1, 1], { ...LINE, retries });
  cluster.batch("alice", [2, 3], AT_DESK);
  cluster.fill();

  const early = cluster.cycle(1, 1);
  const { nextDueAt } = plan(cluster.input);
  const late = plan({ ...cluster.input, now: nextDueAt ?? cluster.now });

  expect(early).toEqual([]);
  expect(late.assignments).toMatchObject([{ jobId: job(1), number: 2 }]);
});

test("a node runs a limited number of them", () => {
  const cluster = desk();
  const most = LIMITS.oversubscribedAttempts;
  cluster.batch("alice", [1, most + 1], LINE);

  const started = Array.from({ length: 5 }, () => cluster.fill()).flat();

  expect(started).toHaveLength(most);
  expect(new WhyWaiting(cluster.input).of(job(most + 1))?.nodes[0]?.reason).toContain("a slot");
  expect(cluster.cycle(1)).toEqual(jobs(most + 1));
});
