import { describe, expect, test } from "bun:test";
import { type Index, NOBODY } from "../../model/ids.ts";
import { machineIdLabels } from "../../model/node/machine-id.ts";
import { joinCommands } from "../testing/temporary-worker.ts";
import { node, nodeInfo, TestCluster } from "../testing/test-cluster.ts";
import { awaitsExemptionEnd, exemptionFor, mayBeExempt } from "./lease-exemption.ts";

/** n4 is a worker node, and the others are servers. */
function register(cluster: TestCluster, number: number, machine: string, account = "alice"): void {
  const labels = machineIdLabels(machine, { account, directory: `/n${number}` });
  const worker = number > 3 && { peerId: NOBODY, roles: ["worker"] as const };
  if (!worker && !cluster.state.nodes.has(node(number))) {
    for (const one of joinCommands(`store-${number}`, { temporary: false, name: node(number) }))
      cluster.run(one.kind === "create-join-token" ? { ...one, role: "server" } : one);
  }
  const info = nodeInfo(number, { labels, ...worker });
  cluster.run({ kind: "register-node", node: info });
}

function oneMachine(): TestCluster {
  const cluster = new TestCluster({ nodes: 2 });
  for (const number of [1, 2]) register(cluster, number, "laptop");
  return cluster;
}

const isExempt = ({ state }: TestCluster): boolean => exemptionFor(state, node(1)).isExempt;

const confirm = (cluster: TestCluster, number: number, index = cluster.state.appliedIndex) =>
  cluster.run({ kind: "end-exemption", nodeId: node(number), index });

const loseAttempt = (cluster: TestCluster) =>
  cluster.run({ kind: "lose-attempts", nodeId: node(1), attemptIds: [cluster.newest(1).id] });

describe("the exemption from the lease", () => {
  test.each([
    ["laptop", "alice", true],
    ["laptop", "bob", false],
    ["server", "alice", false],
    ["", "alice", false],
  ])("with a new server on the machine '%s' of %s: %p", (machine, account, holds) => {
    const cluster = oneMachine();

    register(cluster, 3, machine, account);

    expect(isExempt(cluster)).toBe(holds);
    expect(awaitsExemptionEnd(cluster.state, node(3))).toBe(!holds);
  });

  test("keeps jobs off a node elsewhere until every local node has confirmed its end", () => {
    const cluster = oneMachine();
    cluster.submit(1);
    register(cluster, 3, "server");

    confirm(cluster, 1);
    cluster.assign(1, 3);
    const before = cluster.job(1).state;
    confirm(cluster, 2);
    cluster.assign(1, 3);

    expect([before, cluster.job(1).state]).toEqual(["pending", "assigned"]);
  });

  test("is not ended by a lease from before it was revoked", () => {
    const cluster = oneMachine();
    register(cluster, 3, "server");

    confirm(cluster, 1, (cluster.state.appliedIndex - 1) as Index);

    expect(mayBeExempt(cluster.state, node(1))).toBe(true);
  });

  test("ends for a lost node only when its attempts have ended", () => {
    const cluster = oneMachine();
    cluster.start(1);
    register(cluster, 3, "server");

    cluster.mark(1, "lost");
    const before = [cluster.job(1).state, mayBeExempt(cluster.state, node(1))];
    loseAttempt(cluster);

    expect(before).toEqual(["running", true]);
    expect([cluster.job(1).state, mayBeExempt(cluster.state, node(1))]).toEqual(["pending", false]);
  });

  test("returns when all nodes have registered after a reboot", () => {
    const cluster = oneMachine();

    register(cluster, 1, "rebooted");
    const between = [isExempt(cluster), awaitsExemptionEnd(cluster.state, node(1))];
    register(cluster, 2, "rebooted");

    expect(between).toEqual([false, false]);
    expect(isExempt(cluster)).toBe(true);
  });
});

describe("an attempt with lost_after", () => {
  function onLostNode(): TestCluster {
    const cluster = new TestCluster({ nodes: 2 });
    cluster.start(1, { lostAfterMillis: 600_000 });
    cluster.mark(1, "lost");
    return cluster;
  }

  test("stays live if its node returns before it is lost", () => {
    const cluster = onLostNode();

    cluster.mark(1, "alive");
    loseAttempt(cluster);

    expect(cluster.job(1).state).toBe("running");
  });

  test("fails its job if its node is removed, because the task may still run", () => {
    const cluster = onLostNode();

    cluster.run({ kind: "leave-node", nodeId: node(1), deadlineMillis: 0 });
    cluster.run({ kind: "forget-node", nodeId: node(1) });

    expect(cluster.job(1)).toMatchObject({ state: "failed", reason: "node-lost" });
  });
});

describe("the exemption of the servers", () => {
  test.each([
    ["laptop", "alice", true],
    ["laptop", "bob", false],
    ["server", "alice", false],
    ["", "alice", false],
  ])("holds with a worker on '%s' of %s, which shares it: %p", (machine, account, isShared) => {
    const cluster = oneMachine();

    register(cluster, 4, machine, account);

    expect(isExempt(cluster)).toBe(true);
    expect(mayBeExempt(cluster.state, node(4))).toBe(isShared);
    expect(awaitsExemptionEnd(cluster.state, node(4))).toBe(false);
  });

  test("ends with a server elsewhere", () => {
    const cluster = oneMachine();

    register(cluster, 2, "server");

    expect(isExempt(cluster)).toBe(false);
  });

  test("remembers an exempt worker that has moved, until it enforces the lease", () => {
    const cluster = oneMachine();
    register(cluster, 4, "laptop");

    register(cluster, 4, "laptop", "bob");
    const before = [mayBeExempt(cluster.state, node(4)), isExempt(cluster)];
    confirm(cluster, 4);

    expect(before).toEqual([true, false]);
    expect([mayBeExempt(cluster.state, node(4)), isExempt(cluster)]).toEqual([false, true]);
  });
});
