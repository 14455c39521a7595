import { describe, expect, test } from "bun:test";
import { noChanges } from "../model/blobs/blob-sync.ts";
import type { NodeId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import type { RegisterNode } from "../state/command.ts";
import { blobId } from "../state/testing/stored-data.ts";
import { job, node, nodeInfo, TestCluster } from "../state/testing/test-cluster.ts";
import type { PlanInput } from "./plan.ts";
import { WhyWaiting } from "./why-waiting.ts";

const MIB = 1024 * 1024;

const needs = (cpuMillis: number): Partial<JobSpec> => ({
  resources: { cpuMillis, memoryBytes: 64 * MIB, pids: 16 },
});

function clusterOf(...nodes: readonly Partial<RegisterNode>[]): TestCluster {
  const cluster = new TestCluster({ nodes: nodes.length });
  nodes.forEach((change, i) => {
    cluster.run({ kind: "register-node", node: nodeInfo(i + 1, change) });
  });
  return cluster;
}

describe("why a job waits", () => {
  const waitReason = ({ state: view, now }: TestCluster, change: Partial<PlanInput> = {}) => {
    const input = { view, now, suspects: new Set<NodeId>(), lowOnDisk: new Set<NodeId>() };
    return new WhyWaiting({ ...input, ...change });
  };
  const explain = (cluster: TestCluster, number: number, change: Partial<PlanInput> = {}) =>
    waitReason(cluster, change).of(job(number));

  test("an array reports that its list of items is on no node, as after a restore", () => {
    const cluster = new TestCluster({ nodes: 1 });
    const array = { count: 2, items: [], only: [], maxParallel: 0, itemsHash: "a".repeat(64) };

    cluster.submit(1, { array });

    expect(explain(cluster, 1)?.words).toStartWith(
      "waits for its list of items, which no node has",
    );
  });

  test("reports the obstacle on every node", () => {
    const cluster = clusterOf(
      ...[{ slots: 1 }, {}, {}, {}, { cpuMillis: 100 }, { drivers: ["plain"] }, {}],
    );
    cluster.start(1, {}, 1);
    cluster.run({ kind: "drain-node", nodeId: node(2), deadlineMillis: 1_000, message: "" });
    cluster.mark(3, "lost");
    cluster.submit(2, { image: "alpine" });

    const suspects = new Set([node(4)]);
    const waiting = explain(cluster, 2, { suspects, lowOnDisk: new Set([node(7)]) });

    expect(waiting).toEqual({
      words: "waits for capacity",
      position: 1,
      nodes: [
        { nodeId: node(1), reason: "is full: it lacks a slot" },
        { nodeId: node(2), reason: "is draining" },
        { nodeId: node(3), reason: "is lost" },
        { nodeId: node(4), reason: "is not responding" },
        { nodeId: node(5), reason: "is too small: it lacks 0.4 cpu" },
        { nodeId: node(6), reason: "has none of the drivers docker" },
        { nodeId: node(7), reason: "is low on disk space" },
      ],
    });
  });

  test("reports that no node is large enough", () => {
    const cluster = clusterOf({});
    cluster.submit(1, needs(64_000));

    expect(explain(cluster, 1)).toMatchObject({ words: "too large for every node", position: 0 });
  });

  test("names the required labels that no node has, or the node that has them", () => {
    const gpu = { labels: { gpu: "a100", disk: "hdd" } };
    const cluster = clusterOf({ labels: { disk: "ssd" } }, gpu, { labels: { disk: "nvme" } });
    cluster.run({ kind: "drain-node", nodeId: node(3), deadlineMillis: 1_000, message: "" });
    cluster.submit(1, { require: ["disk=ssd", "gpu=h100"] });
    cluster.submit(2, { require: ["disk=ssd", "gpu"] });
    cluster.submit(3, { require: ["disk=nvme"] });

    expect([1, 2, 3].map((number) => explain(cluster, number)?.words)).toEqual([
      "waits for a node with label gpu=h100: restart n1 with nl agent --label gpu=h100",
      "waits for a node with label disk=ssd and gpu: restart n1 with nl agent --label gpu=true",
      "waits for n3, which is draining: nl undrain n3",
    ]);
  });

  test("an assigned job waits for an unreachable node with its dependency's artifacts", () => {
    const cluster = clusterOf({}, {});
    cluster.start(1, { name: "build", artifacts: ["*"] }, 1);
    cluster.finish(1, 0);
    const blobs = [{ id: blobId(1), sizeBytes: 1, content: "files" } as const];
    const sealed = [{ attemptId: cluster.newest(1).id, blobs }];
    cluster.run({ kind: "record-blobs", ...noChanges(node(1)), sealed });
    cluster.submit(2, { after: [{ job: job(1), when: "success" }] });
    cluster.assign(2, 2);

    expect(explain(cluster, 2)).toBeNull();
    expect(explain(cluster, 2, { suspects: new Set([node(1)]) })?.words).toBe(
      "waits for node n1, which has the files of build",
    );
  });

  test("an assigned job reports its startup progress", () => {
    const cluster = clusterOf({});
    cluster.submit(1);
    cluster.assign(1);
    const atFirst = explain(cluster, 1);
    cluster.report(1, { phase: "starting", detail: "pulling tool:1 40 %" });

    expect([atFirst, explain(cluster, 1)?.words]).toEqual([null, "pulling tool:1 40 %"]);
  });

  test("a job with dependencies names the first unfinished one", () => {
    const cluster = new TestCluster({ nodes: 1 });
    const after = [1, 2, 3].map((number) => ({ job: job(number), when: "any" as const }));
    cluster.start(1, { name: "build" });
    cluster.finish(1, 0);
    cluster.submit(2, { name: "shards" });
    cluster.submit(3);
    cluster.submit(4, { after });

    expect(explain(cluster, 4)?.words).toBe(`waits for shards (${job(2)}) and 1 more`);
  });

  test("a job that waits for a key names its holder", () => {
    const cluster = new TestCluster({ nodes: 1 });
    const keyed: Partial<JobSpec> = { concurrency: { key: "deploy", overlap: "queue" } };
    cluster.submit(1, { ...keyed, name: "release" });
    cluster.submit(2, keyed);

    expect(explain(cluster, 2)?.words).toBe(
      `waits for release (${job(1)}), which holds the key deploy`,
    );
  });

  test("a job that waits for capacity reports only its queue position", () => {
    const cluster = clusterOf({ slots: 1 });
    cluster.start(30);
    for (let number = 1; number <= 23; number++) cluster.submit(number);

    const why = waitReason(cluster);
    const words = [1, 2, 3, 4, 11, 21, 22, 23].map((number) => why.inWords(job(number)));

    expect(words).toEqual(
      ["first", "2nd", "3rd", "4th", "11th", "21st", "22nd", "23rd"].map(
        (position) => `${position} in the queue`,
      ),
    );
  });

  test("a job in backoff reports when it will be retried", () => {
    const cluster = clusterOf({});
    const retries = {
      count: 1,
      backoffMillis: 60_000,
      maxBackoffMillis: 60_000,
      onExit: [],
      notOnExit: [],
    };
    cluster.start(1, { retries });
    cluster.finish(1, 1);

    expect(explain(cluster, 1)?.words).toMatch(/^its last attempt failed: retrying in \d+ s$/);
  });

  test("running and unknown jobs have no reason", () => {
    const cluster = clusterOf({});
    cluster.start(2);

    expect(explain(cluster, 2)).toBeNull();
    expect(explain(cluster, 3)).toBeNull();
  });
});
