import { expect, test } from "bun:test";
import type { Index, NodeId } from "../../model/ids.ts";
import type { CommandBody } from "../../state/command.ts";
import { CLUSTER_EVENT } from "../../state/events/cluster-event.ts";
import { NODE_HEALTH } from "../../state/events/node-health.ts";
import { NOTIFICATION, storedContent } from "../../state/notifications/notification.ts";
import { LedCluster, registration } from "../testing/led-cluster.ts";
import { nodeProblems } from "./node-problems.ts";

const BEAT = {
  attemptIds: [],
  running: 0,
  memoryUsedBytes: 0,
  cpuUsedMillis: 0,
  stateMark: { index: 0 as Index, hash: "" },
  version: "test",
};
const RECEIVER = { kind: "set-node-receiver", to: "command", format: "", secret: "" } as const;

type Problems = { isSilent?: boolean; isLow?: boolean; witnesses?: readonly string[] };

/** `id` is a follower, whose problems the test sets. Notifications are never delivered. */
function start() {
  const cluster = new LedCluster(3);
  for (const { nodeId } of cluster.nodes) cluster.register(nodeId);
  const id = (cluster.leader().nodeId === "n3" ? "n2" : "n3") as NodeId;
  const view = () => cluster.leader().replica.view;
  const run = (body: CommandBody): void => {
    cluster.leader().replica.propose({ principal: "user/olga", body }, () => {});
    cluster.world.advance(50);
  };
  const pass = (seconds: number, problems: Problems = {}): void => {
    const { isSilent = false, isLow = false, witnesses = [] } = problems;
    const warningOf = (nodeId: string) => (witnesses.includes(nodeId) ? "another copy" : undefined);
    for (let second = 0; second < seconds; second++) {
      const { duties } = cluster.leading();
      for (const nodeId of view().nodes.keys()) {
        if (nodeId === id && isSilent) continue;
        duties.heartbeat({ ...BEAT, nodeId, divergedWarning: warningOf(nodeId) }, () => {});
        duties.hearDisk(nodeId, nodeId === id && isLow);
      }
      cluster.world.advance(1_000);
    }
  };
  const alerts = () =>
    [...view().records(NOTIFICATION).values()].flatMap((one) => {
      const subject = storedContent(one)?.subject;
      return subject?.kind === "node" ? `${subject.alert.kind} ${subject.alert.state}` : [];
    });
  const states = () =>
    [...view().records(CLUSTER_EVENT).values()]
      .filter(({ kind, nodeId }) => kind === "node" && nodeId === id)
      .map(({ state }) => state);
  const changeLeader = (): void => {
    const before = cluster.leader();
    const next = cluster.nodes.find((node) => node !== before && node.nodeId !== id);
    if (next !== undefined) before.replica.transferLeader(next.peerId, () => {});
    cluster.world.advance(3_000);
    expect(cluster.leader().nodeId).not.toBe(before.nodeId);
  };
  run(RECEIVER);
  pass(3);
  return { cluster, id, view, run, pass, alerts, states, changeLeader };
}

test.each([
  ["down", { isSilent: true }, ["ready", "suspect", "down", "ready"]],
  ["low_disk", { isLow: true }, ["ready", "disk full", "ready"]],
])("%s is reported once and resolved once, across a leader change", (kind, problem, expected) => {
  const { pass, alerts, states, changeLeader } = start();

  pass(26, problem);
  changeLeader();
  pass(60, problem);
  const during = alerts();
  pass(20);

  expect(during).toEqual([`${kind} firing`]);
  expect(alerts()).toEqual([`${kind} firing`, `${kind} resolved`]);
  expect(states()).toEqual(expected);
});

test("neither a short problem nor a short recovery is reported", () => {
  const { pass, alerts } = start();

  for (const seconds of [10, 10, 20, 20]) {
    pass(seconds, { isLow: true });
    pass(5);
    expect(alerts()).toEqual(seconds === 10 ? [] : ["low_disk firing"]);
  }
});

test("a node without a driver is failing, and neither a drain nor an outage resolves that", () => {
  const { cluster, id, run, pass, alerts } = start();
  cluster.leading().duties.register({ ...registration(id), drivers: [] }, () => {});
  pass(20);

  run({ kind: "drain-node", nodeId: id, deadlineMillis: 1_000, message: "" });
  pass(20);
  pass(40, { isSilent: true });

  expect(alerts()).toEqual(["failing firing", "down firing"]);
});

test("failures are a problem only with proof, and a retired worker has none", () => {
  const contact = { lastHeardMillis: 0, suspect: false, lowOnDisk: false, isPeerDown: false };
  const problems = (status: "ready" | "failing" | "retired") => {
    const failures = { evidence: "3 failed", isFailing: status !== "ready", scopes: [] };
    return nodeProblems("n1", { status, cause: "" }, { ...contact, failures });
  };

  expect([problems("failing").failing, problems("ready").failing]).toEqual(["3 failed", ""]);
  expect(problems("retired")).toEqual({});
});

test("the removal of a node resolves its alerts, and leaves only its events", () => {
  const { id, view, run, pass, alerts, states } = start();
  pass(40, { isSilent: true });

  run({ kind: "leave-node", nodeId: id, deadlineMillis: 1_000 });
  pass(10, { isSilent: true });

  expect(alerts()).toEqual(["down firing", "down resolved"]);
  expect([states().at(-1), view().records(NODE_HEALTH).has(id)]).toEqual(["removed", false]);
});

test("a removed receiver gets nothing more, and a new one gets what is firing, once", () => {
  const { run, pass, alerts } = start();
  pass(20, { isLow: true });

  run({ ...RECEIVER, to: "" });
  const without = alerts();
  run(RECEIVER);
  run(RECEIVER);

  expect([without, alerts()]).toEqual([[], ["low_disk firing"]]);
});

test("proposes nothing while nothing changes", () => {
  const { view, pass } = start();
  const before = view().appliedIndex;

  pass(30);

  expect(view().appliedIndex).toBe(before);
});

test.each([
  ["one follower", false, ["diverged firing", "diverged resolved"]],
  ["every server", true, ["diverged firing", "diverged resolved"]],
])("another copy that reaches %s raises at most one alert", (_, isAll, expected) => {
  const { id, pass, alerts, changeLeader } = start();
  const witnesses = isAll ? ["n1", "n2", "n3"] : [id];

  pass(20, { witnesses });
  changeLeader();
  pass(20, { witnesses });
  const during = alerts();
  pass(20);

  expect(during).toEqual(expected.slice(0, 1));
  expect(alerts()).toEqual(expected);
});

test("S16: a wrong clock raises an alert, and the loss of the majority raises another", () => {
  const { cluster, id, pass, alerts } = start();
  const { aheadMillis } = cluster.network;
  const wrong = cluster.nodes.filter(({ nodeId }) => nodeId === id);

  for (const { peerId } of wrong) aheadMillis.set(peerId, 300_000);
  pass(20);
  const withMajority = alerts();
  aheadMillis.set(cluster.leader().peerId, -300_000);
  pass(20);
  const without = alerts().slice(1);
  aheadMillis.clear();
  pass(20);

  expect(withMajority).toEqual(["clock firing"]);
  expect(without).toEqual(["clocks_disagree firing", "clocks_disagree firing"]);
  expect(alerts().filter((alert) => alert.endsWith("resolved"))).toHaveLength(3);
});

test("S16: a leader keeps leading while its clock is briefly wrong, but not if that lasts", () => {
  const { cluster, pass } = start();
  const first = cluster.leader();

  cluster.network.aheadMillis.set(first.peerId, 300_000);
  pass(10);
  const meanwhile = cluster.leader();
  pass(10);

  expect([meanwhile, cluster.leader()].map((node) => node === first)).toEqual([true, false]);
});
