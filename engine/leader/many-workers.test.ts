import { expect, spyOn, test } from "bun:test";
import { type BlobReport, noChanges } from "../model/blobs/blob-sync.ts";
import { type Index, NOBODY, type NodeId } from "../model/ids.ts";
import { LEADER_DEFAULTS } from "./settings.ts";
import { LedCluster, registration } from "./testing/led-cluster.ts";

const AGENT = { memoryUsedBytes: 0, cpuUsedMillis: 0, lowDisk: false, version: "test" };

const idleReport = (holder: NodeId): BlobReport => ({
  changes: noChanges(holder),
  checks: [],
  failed: [],
  suspects: [],
  unreadable: [],
  damaged: [],
  wantsCopies: false,
  audit: "",
  seenIndex: 0 as Index,
  excessBytes: 0,
  isDiskLow: false,
});

/** Every worker returns from silence, and reports its store. One of them is drained. */
function hearWorkers(count: number): { readonly scans: number; readonly idleMillis: number[] } {
  const cluster = new LedCluster(1);
  cluster.register("n1");
  const { duties, node } = cluster.leading();
  const ids = Array.from({ length: count }, (_, at) => `w${at + 1}` as NodeId);
  for (const id of ids)
    duties.register({ ...registration(id), peerId: NOBODY, roles: ["worker"] }, () => {});
  const drain = { nodeId: "w1" as NodeId, deadlineMillis: 1_000, message: "" };
  node.replica.propose({ principal: "user/a", body: { kind: "drain-node", ...drain } }, () => {});
  cluster.world.advance(LEADER_DEFAULTS.suspectMillis + 2_000);
  const { nodes, commonNodes } = node.replica.view;
  const reads = [nodes, commonNodes].flatMap((map) => [spyOn(map, "values"), spyOn(map, "keys")]);
  const idleMillis: number[] = [];
  for (const nodeId of ids) {
    duties.holdTasks(
      { nodeId, tasks: [], agent: { ...AGENT, waitMillis: 0, queued: [] } },
      () => {},
    );
    duties.syncBlobs(
      idleReport(nodeId),
      (orders) => orders.ok && idleMillis.push(orders.value.idleMillis),
    );
  }
  cluster.world.advance(1_000);
  return { scans: reads.reduce((sum, { mock }) => sum + mock.calls.length, 0), idleMillis };
}

test("more workers cause no more reads of all nodes, and report their stores less often", () => {
  const [few, many] = [hearWorkers(20), hearWorkers(120)];

  expect(many.scans).toBeLessThanOrEqual(few.scans);
  expect([few.idleMillis, many.idleMillis]).toEqual([Array(20).fill(210), Array(120).fill(1_210)]);
});
