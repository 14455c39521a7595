import { expect, test } from "bun:test";
import type { JobSpec } from "../../model/job-spec.ts";
import { specOf } from "../jobs/spec-of.ts";
import { taskSpec } from "../tasks/task-spec.ts";
import { job, TestCluster } from "../testing/test-cluster.ts";

const PART: Partial<JobSpec> = {
  array: { count: 0, maxParallel: 0, items: [], only: [], itemsFrom: job(1) },
  after: [{ job: job(1), when: "success" }],
};

function afterList() {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.start(1, { result: "l.json" });
  cluster.submit(2, PART);
  cluster.finish(1, 0);
  const fanOut = (...items: string[]) =>
    cluster.run({ kind: "fan-out", jobId: job(2), items, error: "" });
  return { cluster, fanOut };
}

test("only the first fan-out of an array creates elements", () => {
  const { cluster, fanOut } = afterList();
  const { state } = cluster;
  expect([...state.waits.forItems]).toEqual([job(2)]);

  fanOut("a", "b");
  fanOut("x", "y", "z");

  const items = [...state.pending()].map(
    (element) => taskSpec(state, element, specOf(element.spec)).env["NL_ARRAY_ITEM"],
  );
  expect(items).toEqual(["a", "b"]);
  expect(state.waits.forItems.size).toBe(0);
  expect([...state.pending()].every(({ spec }) => spec === cluster.job(2).spec)).toBe(true);
});

test("an empty list skips the array", () => {
  const { cluster, fanOut } = afterList();

  fanOut();

  expect(cluster.job(2)).toMatchObject({ state: "cancelled", reason: "skipped" });
});

test("an array that waits for its items is cancelled at once, and gets no elements", () => {
  const { cluster, fanOut } = afterList();

  cluster.cancel(2);
  fanOut("a");

  expect(cluster.job(2).state).toBe("cancelled");
  expect(cluster.state.jobs.size).toBe(2);
});

test("a repeated submission is recognized after the fan-out, and after deletion", () => {
  const { cluster, fanOut } = afterList();
  fanOut("a");

  expect(cluster.submit(2, PART)).toMatchObject({ kind: "ok", existed: true });
  cluster.cancel(2);
  cluster.collect(2);
  expect(cluster.state.jobs.has(job(2))).toBe(false);
  expect(cluster.submit(2, PART)).toMatchObject({ kind: "ok", existed: true });
});

test("a job submitted during a large fan-out queues behind only a few elements", () => {
  const { cluster, fanOut } = afterList();
  fanOut(...Array.from({ length: 2_000 }, (_, index) => `${index}`));

  cluster.submit(3);

  expect(cluster.state.countAhead(job(3), cluster.now)).toBe(4);
});
