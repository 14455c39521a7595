import { describe, expect, test } from "bun:test";
import { err, ok } from "../../lib/result.ts";
import type { NodeId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { machineIdLabels } from "../../model/node/machine-id.ts";
import type { Job } from "../../state/cluster-state.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specWith } from "../../state/testing/test-cluster.ts";
import { LedCluster, numbered, registration } from "../testing/led-cluster.ts";

const MINUTE = 60_000;

/** Three nodes that never send a heartbeat, with one job for the only one that has the label. */
function withJob(machineOf: (nodeId: string) => string, change: Partial<JobSpec>): LedCluster {
  const cluster = new LedCluster(3);
  for (const nodeId of ["n1", "n2", "n3"]) {
    const machine = machineIdLabels(machineOf(nodeId), { account: "alice", directory: nodeId });
    const labels = { ...machine, ...(nodeId === "n2" && { chosen: "" }) };
    cluster.leading().duties.register({ ...registration(nodeId), labels }, () => {});
  }
  cluster.world.advance(200);
  const spec = encodeSpec(specWith({ driver: "plain", require: ["chosen"], ...change }));
  const body = { kind: "submit-jobs", jobs: [{ jobId: numbered(1), spec }] } as const;
  cluster.leader().replica.propose({ principal: "user/alice:admin", body }, () => {});
  cluster.world.advance(200);
  return cluster;
}

const jobIn = (cluster: LedCluster): Job | undefined =>
  cluster.leader().replica.view.jobs.get(numbered(1));

function stateAfter(cluster: LedCluster, millis: number): string | undefined {
  cluster.world.advance(millis);
  return jobIn(cluster)?.state;
}

describe("on separate machines", () => {
  const separate = (change: Partial<JobSpec>): LedCluster => withJob((nodeId) => nodeId, change);

  test("an attempt is lost only after its lost_after and a margin", () => {
    const cluster = separate({ lostAfterMillis: MINUTE });

    expect([stateAfter(cluster, 78_000), cluster.liveness("n2")]).toEqual(["assigned", "lost"]);
    expect(stateAfter(cluster, 3_000)).toBe("pending");
    expect(cluster.localStops).toEqual([]);
  });

  test("a new leader waits the whole time again", () => {
    const cluster = separate({ lostAfterMillis: MINUTE });
    cluster.world.advance(MINUTE);

    const next = cluster.nodes.find((node) => node !== cluster.leader());
    if (next !== undefined) cluster.leader().replica.transferLeader(next.peerId, () => {});

    expect([stateAfter(cluster, 78_000), stateAfter(cluster, 4_000)]).toEqual([
      "assigned",
      "pending",
    ]);
  });

  test("a stall of the leader does not restart the wait", () => {
    const cluster = separate({ lostAfterMillis: MINUTE });
    cluster.world.advance(MINUTE);

    cluster.world.stall(3_000);

    expect(stateAfter(cluster, 23_000)).toBe("pending");
  });
});

describe("on one machine", () => {
  const local = (change: Partial<JobSpec> = {}): LedCluster => withJob(() => "laptop", change);

  test("an attempt is lost only when the leader has stopped its task", () => {
    const cluster = local();
    cluster.world.advance(32_000);

    cluster.localStops[0]?.[1](err("no Docker daemon"));
    const unconfirmed = [stateAfter(cluster, 12_000), cluster.liveness("n2")];
    cluster.localStops[1]?.[1](ok(undefined));

    expect(unconfirmed).toEqual(["assigned", "lost"]);
    expect(stateAfter(cluster, 100)).toBe("pending");
  });

  test.each([
    ["fails over if the leader's machine has rebooted", ["n2"], "pending"],
    ["keeps its attempts if the leader has moved to another machine", [], "assigned"],
  ])("a node that does not return %s", (_, rebooted, state) => {
    const cluster = local();
    for (const nodeId of rebooted) cluster.rebooted.add(nodeId);
    const { nodeId } = cluster.leader();
    const labels = machineIdLabels("next", { account: "alice", directory: nodeId });
    cluster.leading().duties.register({ ...registration(nodeId), labels }, () => {});

    cluster.world.advance(32_000);
    for (const [, done] of cluster.localStops) done(ok(undefined));

    expect(stateAfter(cluster, 100)).toBe(state);
  });

  test("a node that returns while its tasks are being stopped is not lost", () => {
    const cluster = local();
    cluster.world.advance(32_000);

    cluster
      .leading()
      .duties.holdTasks({ nodeId: "n2" as NodeId, tasks: [], agent: null }, () => {});
    cluster.localStops[0]?.[1](ok(undefined));

    expect([stateAfter(cluster, 100), cluster.liveness("n2")]).toEqual(["assigned", "alive"]);
  });

  test("time asleep does not count toward pending_timeout", () => {
    const cluster = local({ require: ["absent"], pendingTimeoutMillis: 10_000 });

    cluster.world.stall(60 * MINUTE);

    expect([stateAfter(cluster, 7_000), stateAfter(cluster, 6_000)]).toEqual(["pending", "failed"]);
  });

  test("time asleep does not count toward the timeout of a flow", () => {
    const cluster = local();
    const spec = encodeSpec(specWith({ require: ["absent"], flowTimeoutMillis: 10_000 }));
    const jobs = [{ jobId: numbered(2), name: "step", spec }];
    const flow = { flowId: numbered(3), name: "nightly", jobs };
    const body = { kind: "submit-flow", flow, mayUseAll: true } as const;
    const { replica } = cluster.leader();
    replica.propose({ principal: "user/alice:admin", body }, () => {});
    cluster.world.advance(100);

    cluster.world.stall(60 * MINUTE);
    const states = [7_000, 6_000].map((millis) => {
      cluster.world.advance(millis);
      return replica.view.jobs.get(numbered(2))?.state;
    });

    expect(states).toEqual(["pending", "cancelled"]);
  });
});
