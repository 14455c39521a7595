import { beforeEach, expect, test } from "bun:test";
import { attemptId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { QUEUED_PER_SLOT_MAX, slotKeyOf } from "../../state/jobs/attempts/assigned-ahead.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { job, node, nodeInfo, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { PLAN_LIMITS, type Plan, plan } from "../plan.ts";
import { WhyWaiting } from "../why-waiting.ts";

const SLOTS = 4;
const HEALTHY = { suspects: new Set([]), lowOnDisk: new Set([]) };

/** One node, whose slots are held by the jobs 1 to 4. */
let cluster: TestCluster;

beforeEach(() => {
  cluster = new TestCluster({ nodes: 1 });
  for (let number = 1; number <= SLOTS; number++) cluster.start(number);
});

function submit(from: number, to: number, spec: Partial<JobSpec> = {}): void {
  for (let number = from; number <= to; number++) cluster.submit(number, spec);
}

/** Plans and applies the assignments, after `turnover` jobs like each of `like` have ended. */
function schedule(turnover: number, like = [1]): Plan {
  const keys = like.map((number) => slotKeyOf(cluster.job(number), 1) ?? "");
  const counts = new Map([[node(1), new Map(keys.map((key) => [key, turnover]))]]);
  const made = plan({
    ...HEALTHY,
    view: cluster.state,
    now: cluster.now,
    unanswering: new Set(),
    inFlight: [],
    turnover: { windowMillis: 1_000, counts },
    policy: "least-loaded",
    limits: PLAN_LIMITS,
  });
  cluster.run({ kind: "assign-attempts", assignments: made.assignments });
  return made;
}

const assigned = ({ assignments }: Plan): number[] => assignments.map(({ jobId }) => Number(jobId));
const firstAttempts = (...numbers: number[]) => numbers.map((number) => attemptId(job(number), 1));

function submitAsBob(number: number): void {
  const jobs = [{ jobId: job(number), spec: encodeSpec(specWith()) }];
  cluster.change({ kind: "submit-jobs", jobs }, { principal: "user/bob" });
}

const HERE = { driver: "plain", here: "/home", machine: "desk" } as const;

test.each<[string, Partial<JobSpec>, number, boolean]>([
  ["plain", { driver: "plain" }, 2, false],
  ["here in a shared directory", { ...HERE, here: "/nfs" }, 2, false],
  ["plain on the only node", { driver: "plain" }, 1, true],
  ["plain with on_lost: rerun", { driver: "plain", isOnLostExplicit: true }, 2, true],
  ["here on one machine", HERE, 2, true],
])("a job with %s is queued only if a loss cannot repeat it", (_, spec, nodes, isQueued) => {
  cluster = new TestCluster({ nodes });
  ["desk", "spare"].slice(0, nodes).forEach((machine, at) => {
    const labels = { "nl.machine": machine, "nl.account/user/alice": "", "nl.shared//nfs": "" };
    const own = { labels, drivers: ["plain"], rpcAddress: `${machine}:7170` };
    cluster.run({ kind: "register-node", node: nodeInfo(at + 1, own) });
  });
  submit(1, 20, spec);

  const { assignments } = schedule(SLOTS);

  expect(assignments.some(({ isAhead }) => isAhead)).toBe(isQueued);
});

test("queues half of the recent turnover, within limits per slot", () => {
  submit(5, 100);

  expect(assigned(schedule(SLOTS - 1))).toEqual([5]);
  expect(assigned(schedule(SLOTS))).toHaveLength(2 * SLOTS - 1);
  expect(assigned(schedule(5 * SLOTS))).toHaveLength(SLOTS / 2);
  schedule(1_000);

  expect(cluster.state.slotQueues.queuedOn(node(1))).toBe(SLOTS * QUEUED_PER_SLOT_MAX);
});

test("a queued attempt holds nothing, is explained, and gets the next slot", () => {
  submit(5, 6);
  schedule(10);
  const why = new WhyWaiting({ ...HEALTHY, view: cluster.state, now: cluster.now });
  expect(why.inWords(job(5))).toBe("waits for a slot on n1");

  cluster.finish(2, 0);

  expect([5, 6].map((number) => cluster.newest(number).ahead)).toEqual(["promoted", "queued"]);
  expect(cluster.state.heldOn(node(1)).slots).toBe(SLOTS);
  expect(cluster.state.owners.of("user/alice").running).toBe(SLOTS);
});

test("ignores an assignment whose slots became free before it was committed", () => {
  cluster.submit(5);
  cluster.finishAll([1, 2, 3, 4]);

  const ahead = { jobId: job(5), number: 1, nodeId: node(1), cause: "first" } as const;
  cluster.run({ kind: "assign-attempts", assignments: [{ ...ahead, isAhead: true }] });

  expect(cluster.job(5).state).toBe("pending");
});

test("queues nothing behind a job that needs a free slot", () => {
  cluster.submit(5);
  cluster.submit(6, { concurrency: { key: "k", overlap: "queue" } });
  cluster.submit(7);

  expect(assigned(schedule(100))).toEqual([5]);
});

test("a job that no node can run is not in the way", () => {
  cluster.submit(5, { require: ["gpu"], priority: 100 });
  cluster.submit(6);

  expect(assigned(schedule(100))).toEqual([6]);
});

test("recalls for a higher priority that waits for the same quota", () => {
  cluster.run({ kind: "set-quota", user: "alice", running: SLOTS, jobs: 0, share: 0 });
  submit(5, 6);
  schedule(100);

  cluster.submit(7, { priority: 100 });

  expect(schedule(100).recalls).toEqual(firstAttempts(5, 6));
});

test("a higher priority that is queued itself still recalls the lower ones", () => {
  submit(5, 6);
  schedule(100);
  cluster.finish(2, 0);
  cluster.run({
    kind: "register-node",
    node: nodeInfo(1, { slots: 5 }),
  });
  submit(7, 8, { priority: 100 });
  cluster.submit(9);

  const made = schedule(100, [1, 7]);

  expect([assigned(made), made.recalls]).toEqual([[7, 8], firstAttempts(6)]);
  expect(schedule(100, [1, 7])).toMatchObject({ assignments: [], recalls: firstAttempts(6) });
});

test("a later job leaves new slots to the queued attempts", () => {
  submit(5, 7);
  schedule(100);
  submit(8, 9, { priority: 10 });

  cluster.run({
    kind: "register-node",
    node: nodeInfo(1, { slots: 8 }),
  });

  expect(assigned(schedule(100))).toEqual([8]);
});

test("recalls the attempts that a queue has become too slow for", () => {
  submit(5, 8);
  schedule(10);
  expect(schedule(1).recalls).toEqual([]);

  cluster.wait(1_000);

  expect(schedule(1).recalls).toEqual(firstAttempts(7, 8));
});

test("recalls at once if the short jobs ended before the assignment was committed", () => {
  cluster.wait(60_000);
  cluster.submit(5);
  cluster.finishAll([2, 3, 4]);
  const ahead = { jobId: job(5), number: 1, nodeId: node(1), cause: "first" } as const;
  cluster.run({ kind: "assign-attempts", assignments: [{ ...ahead, isAhead: true }] });

  expect(schedule(100).recalls).toEqual(firstAttempts(5));
});

test("recalls when a quota is lowered", () => {
  submit(5, 6);
  schedule(100);
  cluster.submit(7);

  cluster.run({ kind: "set-quota", user: "alice", running: 1, jobs: 0, share: 0 });

  expect(schedule(100)).toMatchObject({ assignments: [], recalls: firstAttempts(5, 6) });
});

test("queues nothing for a user above their fair share", () => {
  cluster.run({ kind: "set-quota", user: "*", running: 0, jobs: 0, share: 1 });
  cluster.submit(5);
  submitAsBob(6);

  expect(assigned(schedule(100))).toEqual([]);
});
