import { expect, test } from "bun:test";
import { WorkCluster } from "../executor/testing/work-cluster.ts";

test("a node whose task host proxies the lease is not lost, but gets no new jobs", () => {
  const cluster = new WorkCluster(3);
  cluster.settle();
  const { duties, replica } = cluster.leadingNode();
  const away = cluster.work.find((node) => node.duties !== duties) ?? cluster.leadingNode();
  const granted: unknown[] = [];
  away.executor.stop();

  for (let beats = 0; beats < 20; beats++) {
    duties.holdTasks({ nodeId: away.nodeId, tasks: [], agent: null }, (answer) => {
      granted.push(answer.ok && answer.value.granted);
    });
    cluster.world.advance(2_500);
  }

  expect(granted).toEqual(Array(20).fill(true));
  expect(replica.view.nodes.get(away.nodeId)?.liveness).toBe("alive");
  expect(duties.contacts().get(away.nodeId)?.suspect).toBe(true);
});
