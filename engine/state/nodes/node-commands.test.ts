import { describe, expect, test } from "bun:test";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../model/feature-level.ts";
import type { PeerId, UnixMillis } from "../../model/ids.ts";
import { node, nodeInfo, START, TestCluster } from "../testing/test-cluster.ts";

describe("register-node", () => {
  test("an initial member becomes a registered worker", () => {
    const cluster = new TestCluster({ nodes: 1 });

    expect(cluster.node(1)).toMatchObject({
      registered: true,
      roles: ["server", "worker"],
      slots: 4,
      liveness: "alive",
      drain: null,
    });
  });

  test("registering again updates the node's record and keeps its drain", () => {
    const cluster = new TestCluster({ nodes: 1 });
    cluster.run({ kind: "drain-node", nodeId: node(1), deadlineMillis: 60_000, message: "disk" });

    const outcome = cluster.run({ kind: "register-node", node: nodeInfo(1, { slots: 9 }) });

    expect(outcome).toMatchObject({ kind: "ok", existed: true });
    expect(cluster.node(1)).toMatchObject({ slots: 9, drain: { message: "disk" } });
  });

  test("S15: a node with a wiped data directory is rejected", () => {
    const cluster = new TestCluster({ nodes: 1 });

    const outcome = cluster.run({ kind: "register-node", node: nodeInfo(1, { storeId: "new" }) });

    expect(outcome).toEqual({
      kind: "refused",
      rejection: { kind: "wrong-store", nodeId: node(1) },
    });
    expect(cluster.node(1).storeId).toBe("store-1");
  });

  test("a new name cannot take another member's peer id", () => {
    const cluster = new TestCluster({ nodes: 1 });
    const impostor = nodeInfo(2, { peerId: 1 as PeerId });

    expect(cluster.run({ kind: "register-node", node: impostor })).toMatchObject({
      rejection: { kind: "wrong-store" },
    });
  });

  test("a worker that is not a server joins by registering", () => {
    const cluster = new TestCluster({ nodes: 1 });
    const worker = nodeInfo(7, { peerId: 0 as PeerId, roles: ["worker"] });

    expect(cluster.run({ kind: "register-node", node: worker })).toMatchObject({ existed: false });
    expect(cluster.node(7).registered).toBe(true);
  });

  test("a node below the cluster's feature level is rejected", () => {
    const cluster = new TestCluster();

    const outcome = cluster.run({ kind: "register-node", node: nodeInfo(1, { featureLevel: 0 }) });

    expect(outcome).toEqual({
      kind: "refused",
      rejection: { kind: "feature-level", featureLevel: FEATURE_LEVEL },
    });
  });
});

describe("drain-node and undrain-node", () => {
  test("S10: records the drain with its deadline and principal", () => {
    const cluster = new TestCluster({ nodes: 1 });

    cluster.run({ kind: "drain-node", nodeId: node(1), deadlineMillis: 60_000, message: "disk" });

    expect(cluster.node(1).drain).toEqual({
      startedAt: START,
      deadlineAt: (START + 60_000) as UnixMillis,
      message: "disk",
      principal: "user/alice",
    });
  });

  test("S10: running work is left alone", () => {
    const cluster = new TestCluster({ nodes: 1 });
    cluster.start(1);

    cluster.run({ kind: "drain-node", nodeId: node(1), deadlineMillis: 60_000, message: "" });

    expect(cluster.job(1).state).toBe("running");
  });

  test("draining again moves the deadline and keeps the start", () => {
    const cluster = new TestCluster({ nodes: 1 });
    const drain = {
      kind: "drain-node",
      nodeId: node(1),
      deadlineMillis: 60_000,
      message: "",
    } as const;
    cluster.run(drain);
    cluster.wait(1_000);

    expect(cluster.run({ ...drain, deadlineMillis: 5_000 })).toMatchObject({ existed: true });
    expect(cluster.node(1).drain).toMatchObject({ startedAt: START, deadlineAt: START + 6_000 });
  });

  test("S10: undrain makes the node eligible again", () => {
    const cluster = new TestCluster({ nodes: 1 });
    cluster.run({ kind: "drain-node", nodeId: node(1), deadlineMillis: 60_000, message: "" });

    cluster.run({ kind: "undrain-node", nodeId: node(1) });
    cluster.submit(1);
    cluster.assign(1);

    expect(cluster.node(1).drain).toBeNull();
    expect(cluster.job(1).state).toBe("assigned");
  });

  test("undraining a node that is not draining is rejected", () => {
    const cluster = new TestCluster({ nodes: 1 });

    expect(cluster.run({ kind: "undrain-node", nodeId: node(1) })).toEqual({
      kind: "refused",
      rejection: { kind: "not-draining", nodeId: node(1) },
    });
  });

  test.each([
    { kind: "drain-node", nodeId: node(9), deadlineMillis: 1, message: "" },
    { kind: "undrain-node", nodeId: node(9) },
  ] as const)("$kind of an unknown node is rejected", (body) => {
    expect(new TestCluster().run(body)).toMatchObject({ rejection: { kind: "unknown-node" } });
  });
});

describe("raise-feature-level", () => {
  test("succeeds when every node has registered the level", () => {
    const cluster = new TestCluster({ nodes: 2, featureLevel: OLDEST_LEVEL });
    for (const number of [1, 2]) {
      cluster.run({ kind: "register-node", node: nodeInfo(number) });
    }

    const { facts } = cluster.change({ kind: "raise-feature-level", featureLevel: FEATURE_LEVEL });

    expect(cluster.state.featureLevel).toBe(FEATURE_LEVEL);
    expect(facts).toMatchObject([{ kind: "feature-level-raised", featureLevel: FEATURE_LEVEL }]);
  });

  test("is rejected while one node has not", () => {
    const cluster = new TestCluster({ nodes: 2, featureLevel: OLDEST_LEVEL });
    cluster.run({ kind: "register-node", node: nodeInfo(1) });

    expect(cluster.run({ kind: "raise-feature-level", featureLevel: FEATURE_LEVEL })).toEqual({
      kind: "refused",
      rejection: { kind: "feature-level", featureLevel: OLDEST_LEVEL },
    });
  });

  test("raising to the current level succeeds and changes nothing", () => {
    const cluster = new TestCluster({ nodes: 1 });

    expect(cluster.run({ kind: "raise-feature-level", featureLevel: FEATURE_LEVEL })).toMatchObject(
      {
        existed: true,
      },
    );
  });
});
