import { describe, expect, test } from "bun:test";
import type { RegisterNode } from "../state/command.ts";
import { slotKeyOf } from "../state/jobs/attempts/assigned-ahead.ts";
import { decodeState } from "../state/snapshot/state-loader.ts";
import { encodeState } from "../state/snapshot/state-walk.ts";
import { addPersonalWorker } from "../state/testing/personal-worker.ts";
import { job, node, specWith } from "../state/testing/test-cluster.ts";
import { matchingNodes } from "./matching-nodes.ts";
import { plan } from "./plan.ts";
import { PlannedCluster } from "./testing/planned-cluster.ts";
import { WhyWaiting } from "./why-waiting.ts";

const LISTED = { here: "/srv/etl", machine: "desk,spare" };
const [OTHER, SPARE, DESK] = [1, 2, 3];

const on = (host: string, more = {}) => ({
  slots: 1,
  labels: { "nl.host": host, "nl.machine": host, "nl.account/user/alice": "", ...more },
});

const machines = (desk: Partial<RegisterNode> = {}, other = {}): PlannedCluster =>
  new PlannedCluster([on("other", other), on("spare"), { ...on("desk"), ...desk }]);

const plannedNodes = ({ input }: PlannedCluster) =>
  plan(input).assignments.map(({ nodeId }) => nodeId);

const DRAIN = { kind: "drain-node", nodeId: node(DESK), deadlineMillis: 1, message: "" } as const;

test.each<[string, (cluster: PlannedCluster) => unknown]>([
  ["lost", (cluster) => cluster.mark(DESK, "lost")],
  ["drained", (cluster) => cluster.run(DRAIN)],
])("a job runs on the first machine until that is %s", (_, close) => {
  const cluster = machines();
  cluster.submit(1, LISTED);
  expect(plannedNodes(cluster)).toEqual([node(DESK)]);

  close(cluster);

  expect(plannedNodes(cluster)).toEqual([node(SPARE)]);
});

test.each<[string, Partial<RegisterNode>]>([
  ["lacks the account", { labels: { "nl.host": "desk" } }],
  ["is too small", { memoryBytes: 1 }],
  ["is only a server", { roles: ["server"] }],
])("a machine that %s is skipped", (_, desk) => {
  const cluster = machines(desk);

  cluster.submit(1, LISTED);

  expect(plannedNodes(cluster)).toEqual([node(SPARE)]);
});

test.each<[string, (cluster: PlannedCluster) => unknown]>([
  ["waits for capacity", (cluster) => cluster.start(2, {}, DESK)],
  ["waits for n3, which is not responding", ({ suspects }) => suspects.add(node(DESK))],
  ["waits for n3, which is low on disk space", ({ lowOnDisk }) => lowOnDisk.add(node(DESK))],
])("the first machine keeps a job that %s", (words, disturb) => {
  const cluster = machines();
  cluster.submit(1, LISTED);

  disturb(cluster);

  const why = new WhyWaiting(cluster.input).of(job(1));
  expect(plannedNodes(cluster)).toEqual([]);
  expect(why?.words).toStartWith(words);
  expect(why?.nodes[1]?.reason).toBe("gets the job only if desk is lost or drained");
});

test("the owner's personal worker counts, and another user's does not, whatever it claims", () => {
  const cluster = machines({ labels: {} });
  cluster.submit(1, LISTED);
  addPersonalWorker(cluster, "user/eve", on("desk"));
  const { nodeId } = addPersonalWorker(cluster, "user/alice", on("desk"));
  expect(plannedNodes(cluster)).toEqual([nodeId]);

  cluster.run({ kind: "mark-node", nodeId, liveness: "lost" });

  expect(plannedNodes(cluster)).toEqual([node(SPARE)]);
});

test("a retry stays on the first machine", () => {
  const cluster = machines();
  cluster.start(1, { ...LISTED, retries: { ...specWith().retries, count: 1 } }, DESK);

  cluster.finish(1, 1);
  cluster.wait(7_000);

  expect(plannedNodes(cluster)).toEqual([node(DESK)]);
});

describe("a job that does not start", () => {
  /** The nodes of its attempts, if none of them starts. */
  function triedNodes(cluster: PlannedCluster, change = {}): readonly number[] {
    cluster.submit(1, { ...LISTED, ...change });
    while (cluster.fill().length > 0) {
      cluster.report(1, { end: "not-started" });
      cluster.wait(60_000);
    }
    expect(cluster.job(1)).toMatchObject({ state: "failed", reason: "not-started" });
    return cluster.state.attemptsOf(job(1)).map(({ nodeId }) => Number(nodeId.slice(1)));
  }

  test("tries each machine once for each retry", () => {
    const retries = { ...specWith().retries, count: 1 };

    expect(triedNodes(machines())).toEqual([DESK, SPARE]);
    expect(triedNodes(machines(), { retries })).toEqual([DESK, SPARE, DESK, SPARE]);
  });

  test("fails at once with once, or if the other machine is lost", () => {
    const alone = machines();
    alone.mark(SPARE, "lost");

    expect(triedNodes(machines(), { once: true })).toEqual([DESK]);
    expect(triedNodes(alone)).toEqual([DESK]);
  });

  test("ends although the other machine turns out not to suit it", () => {
    const cluster = new PlannedCluster([
      on("other"),
      { ...on("spare"), memoryBytes: 1 },
      on("desk"),
    ]);

    expect(triedNodes(cluster)).toEqual([DESK, DESK]);
  });

  test("moves alone, and also after a snapshot", () => {
    const cluster = machines();
    cluster.batch("alice", [1, 2], LISTED);
    cluster.fill();

    cluster.report(1, { end: "not-started" });

    const loaded = decodeState(encodeState(cluster.state));
    if (!loaded.ok) throw new Error(loaded.error);
    const { assignments } = plan({ ...cluster.input, view: loaded.value });
    expect(assignments.map(({ nodeId }) => nodeId)).toEqual([node(SPARE), node(DESK)]);
  });
});

test("after the first machine returns, the second keeps its job, but gets none ahead", () => {
  const cluster = machines();
  cluster.mark(DESK, "lost");
  cluster.batch("alice", [1, 9], LISTED);
  cluster.fill();
  const counts = new Map([[node(SPARE), new Map([[slotKeyOf(cluster.job(1), 1) ?? "", 8]])]]);

  cluster.mark(DESK, "alive");

  const { assignments } = plan({ ...cluster.input, turnover: { windowMillis: 1_000, counts } });
  expect(assignments.map(({ jobId, nodeId }) => [jobId, nodeId])).toEqual([[job(2), node(DESK)]]);
  expect(cluster.newest(1)).toMatchObject({ nodeId: node(SPARE), state: "assigned" });
});

test.each([
  [{}, []],
  [{ "nl.shared//srv": "" }, [node(OTHER)]],
])("an unlisted machine comes last, and only if it shares the directory: %j", (labels, last) => {
  const cluster = machines({}, labels);
  cluster.submit(1, LISTED);
  cluster.mark(DESK, "lost");
  expect(plannedNodes(cluster)).toEqual([node(SPARE)]);

  cluster.mark(SPARE, "lost");

  expect(plannedNodes(cluster)).toEqual(last);
});

test("a job for all nodes matches every listed machine", () => {
  const cluster = machines();

  cluster.submit(1, LISTED);

  expect(matchingNodes(cluster.state, cluster.job(1))).toEqual({
    ok: true,
    value: [SPARE, DESK].map(node),
  });
});

test("a job that requires a node on another machine is pointed to the field machine", () => {
  const cluster = machines();

  cluster.submit(1, { ...LISTED, machine: "desk", require: ["node=n2"] });

  expect(new WhyWaiting(cluster.input).of(job(1))?.remedy).toContain("write machine: spare");
});
