import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { frozenMachine } from "../../state/frozen/frozen-machine.ts";
import { job, TestCluster } from "../../state/testing/test-cluster.ts";
import { submitSteps } from "../../state/testing/test-flow.ts";
import { flowPage } from "./list-flows.ts";

/** Only the oldest flow is still running. */
function clusterWith(count: number, featureLevel = FEATURE_LEVEL): TestCluster {
  const cluster = new TestCluster({ nodes: 1, featureLevel });
  submitSteps(cluster, job(1), { a: {} });
  for (let i = 2; i <= count; i++) submitSteps(cluster, job(i), { a: {} }).cancel("a");
  return cluster;
}

function list({ state }: TestCluster, cursor?: string) {
  const work = flowPage(state, { name: "", cursor });
  for (let slices = 1; ; slices++) {
    const { done, value } = work.next();
    if (done) return { ids: value.flows.map(({ id }) => id), next: value.nextCursor, slices };
  }
}

test("lists each flow once in pages, and an old running flow without a cursor too", () => {
  const cluster = clusterWith(2_003);

  const first = list(cluster, "");
  const second = list(cluster, first.next);

  expect(first.ids).toEqual(Array.from({ length: 2_000 }, (_, i) => job(2_003 - i)));
  expect(first.slices).toBeGreaterThan(1);
  expect(second).toMatchObject({ ids: [job(3), job(2), job(1)], next: undefined });
  expect(list(cluster).ids).toEqual([...first.ids, job(1)]);
});

test("lists a running flow that level 8 has evicted", () => {
  using _ = frozenMachine().overrideLimits({ flows: 2 });
  const cluster = clusterWith(4, 8);

  cluster.upgrade();

  expect(list(cluster).ids).toEqual([job(4), job(3), job(1)]);
});
