import { expect, spyOn, test } from "bun:test";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import type { ReadUsageResponse } from "../../../proto/gen/nl/v1/usage.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Replica } from "../../replica/replica.ts";
import { node, TestCluster } from "../../state/testing/test-cluster.ts";
import { LiveUsage } from "./live-usage.ts";
import { usedBy } from "./used-by.ts";

const encoded = (usage: ReadUsageResponse) =>
  ok(NodesService.readLocalUsage.responseSerialize(usage));

/** Job 1 runs on this server, n1, and job 2 on n2, which responds with `answer`. */
function twoNodes(answer: (cluster: TestCluster) => Result<Uint8Array, NlError>) {
  const cluster = new TestCluster({ nodes: 2 });
  cluster.start(1, {}, 1);
  cluster.start(2, {}, 2);
  const called: string[] = [];
  const usage = new LiveUsage({
    nodeId: node(1),
    replica: { view: cluster.state } as unknown as Replica,
    leaderLink: {
      call: ({ nodeId }, _call, done) => {
        called.push(nodeId);
        done(answer(cluster));
      },
      greet: () => undefined,
    },
    readLocalUsage: async () => ({
      cpuUsedMillis: 700,
      tasks: [{ attemptId: cluster.newest(1).id, memoryUsedBytes: 11 }],
    }),
    platform: { clock: { now: () => cluster.now, monotonicMillis: () => cluster.now } as Clock },
  });
  return { cluster, usage, called };
}

test("combines what each node uses with what its attempts reserve", async () => {
  const { usage } = twoNodes((cluster) =>
    encoded({
      cpuUsedMillis: 0,
      tasks: [{ attemptId: cluster.newest(2).id, memoryUsedBytes: 22 }],
    }),
  );

  expect(await usage.read()).toMatchObject({
    nodes: [
      { nodeId: "n1", cpuMillis: 4_000, cpuReservedMillis: 500, cpuUsedMillis: 700 },
      { nodeId: "n2", cpuUsedMillis: 0 },
    ],
    jobs: [
      { nodeId: "n1", cpuReservedMillis: 500, memoryUsedBytes: 11 },
      { nodeId: "n2", memoryUsedBytes: 22 },
    ],
  });
});

test.each([
  ["does not respond", () => err(nlError("no_leader", "no response"))],
  ["sends invalid bytes", () => ok(Uint8Array.of(0x0a, 0xff))],
  [
    "reports the attempt of another node",
    (cluster: TestCluster) =>
      encoded({ tasks: [{ attemptId: cluster.newest(1).id, memoryUsedBytes: 99 }] }),
  ],
])("the usage of a node that %s is unknown", async (_what, answer) => {
  const { nodes, jobs } = await twoNodes(answer).usage.read();

  expect(nodes.map(({ cpuUsedMillis }) => cpuUsedMillis)).toEqual([700, undefined]);
  expect(jobs.map(({ memoryUsedBytes }) => memoryUsedBytes)).toEqual([11, undefined]);
});

test("queries a node at most once a second, and a lost node not at all", async () => {
  const { cluster, usage, called } = twoNodes(() => encoded({ tasks: [] }));

  await Promise.all([usage.read(), usage.read()]);
  cluster.wait(999);
  await usage.read();
  expect(called).toHaveLength(1);
  cluster.wait(1);
  await usage.read();
  cluster.mark(2, "lost");
  cluster.wait(1_000);
  await usage.read();

  expect(called).toHaveLength(2);
});

test("lists only the attempts that run, in the order of their ids", async () => {
  const { cluster, usage } = twoNodes(() => encoded({ tasks: [] }));
  cluster.start(3, {}, 1);
  cluster.submit(4);
  cluster.assign(4);

  const { jobs } = await usage.read();

  expect(jobs.map(({ jobId }) => jobId)).toEqual([1, 2, 3].map((one) => cluster.job(one).id));
});

test("a job has the usage of its latest attempt once that has ended", () => {
  const cluster = new TestCluster({ nodes: 1 });
  const used = (number: number) => usedBy(cluster.job(number), cluster.state);
  cluster.submit(1);
  cluster.start(2);
  cluster.start(3);

  cluster.report(3, { end: "exited", exitCode: 0, peakMemoryBytes: 7 });

  expect([used(1), used(2), used(3)?.peakMemoryBytes]).toEqual([undefined, undefined, 7]);
});

test("lists the nodes by id, and does not query one that has not registered", async () => {
  const { cluster, usage, called } = twoNodes(() => encoded({ tasks: [] }));
  const reversed = [{ ...cluster.node(2), registered: false }, cluster.node(1)];
  using _ = spyOn(cluster.state.nodes, "values").mockImplementation(() => reversed.values());

  const { nodes } = await usage.read();

  expect([nodes.map(({ nodeId }) => nodeId), called]).toEqual([[node(1), node(2)], []]);
});
