import { expect, test } from "bun:test";
import { job, TestCluster } from "../../state/testing/test-cluster.ts";
import { resolveJob } from "./resolve-job.ts";

test("an element that is not created yet is distinguished from one that does not exist", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.submit(1, { array: { count: 5, maxParallel: 1, items: [], only: [] } });
  const found = (index: number) => {
    const element = resolveJob(cluster.state, `${job(1)}/${index}`);
    return element.ok ? element.value.links?.index : element.error.message;
  };

  expect([0, 4, 5].map(found)).toEqual([
    0,
    `element 4 of job ${job(1)} is waiting for earlier elements`,
    `job ${job(1)} has no element 5`,
  ]);
  cluster.cancel(1);
  expect(found(4)).toBe(`job ${job(1)} has no element 4`);
});
