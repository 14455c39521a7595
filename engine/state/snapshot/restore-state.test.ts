import { describe, expect, test } from "bun:test";
import { attemptId, type PeerId, type UnixMillis } from "../../model/ids.ts";
import type { Bootstrap } from "../command.ts";
import { job, node, START, TestCluster } from "../testing/test-cluster.ts";
import { restoreState } from "./restore-state.ts";
import { decodeState } from "./state-loader.ts";
import { encodeState } from "./state-walk.ts";

const LATER = (START + 60_000) as UnixMillis;

const bootstrap: Bootstrap = {
  clusterId: "dev-new",
  clusterName: "dev",
  at: LATER,
  members: [7, 8].map((number) => ({
    nodeId: node(number),
    peerId: (number - 6) as PeerId,
    storeId: `new-store-${number}`,
    rpcAddress: `127.0.0.1:${number}`,
    httpAddress: `127.0.0.1:${number}0`,
  })),
};

function saved(): TestCluster {
  const cluster = new TestCluster({ nodes: 1 });
  for (const number of [3, 1, 2]) cluster.submit(number, { name: `job-${number}` });
  return cluster;
}

describe("a restored cluster", () => {
  test("has its own identity and members, and fences above those of the old cluster", () => {
    const cluster = saved();
    const { appliedIndex } = cluster.state;

    const state = restoreState(cluster.state, bootstrap);

    expect(state).toMatchObject({
      clusterId: "dev-new",
      appliedAt: LATER,
      nextPeerId: 3,
    });
    // The old cluster kept running after the snapshot was saved.
    expect(state.appliedIndex).toBeGreaterThan(appliedIndex + 2 ** 29);
    expect(
      [...state.nodes.values()].map(({ id, seat, registered }) => [id, seat, registered]),
    ).toEqual([7, 8].map((number) => [node(number), "voter", false]));
  });

  test("keeps every job, its spec and its queue position", () => {
    const cluster = saved();
    const before = [...cluster.state.jobs.values()].map(({ id, spec }) => [id, spec.hash]);
    const queue = [...cluster.state.pending()].map(({ id }) => id);

    const state = restoreState(cluster.state, bootstrap);

    expect([...state.jobs.values()].map(({ id, spec }) => [id, spec.hash])).toEqual(before);
    expect([...state.pending()].map(({ id }) => id)).toEqual(queue);
  });

  test("reruns the running jobs on its own nodes", () => {
    const cluster = saved();
    cluster.assign(1);

    const state = restoreState(cluster.state, bootstrap);

    expect(state.attempt(attemptId(job(1), 1))).toMatchObject({
      state: "lost",
      finishedAt: LATER,
      detail: "it was running when the backup was saved",
    });
    expect(state.jobs.get(job(1))).toMatchObject({
      state: "pending",
      run: { attempt: 1, losses: 1, cause: "node-lost" },
    });
    expect(state.liveAttempts(node(1))).toEqual([]);
  });

  test("fails what may not run twice, and ends what was being cancelled", () => {
    const cluster = new TestCluster({ nodes: 1 });
    cluster.submit(1, { onLost: "wait" });
    cluster.submit(2, { onLost: "fail" });
    cluster.submit(3);
    for (const number of [1, 2, 3]) cluster.assign(number);
    cluster.cancel(3);

    const state = restoreState(cluster.state, bootstrap);

    const ends = [1, 2, 3].map((number) => state.jobs.get(job(number))?.state);
    expect(ends).toEqual(["failed", "failed", "cancelled"]);
  });

  test("round-trips through a snapshot", () => {
    const cluster = saved();
    cluster.assign(1);
    const state = restoreState(cluster.state, bootstrap);

    const read = decodeState(encodeState(state));

    expect(read.ok && read.value.stateHash()).toBe(state.stateHash());
  });
});
