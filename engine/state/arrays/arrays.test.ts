import { expect, test } from "bun:test";
import type { ArraySpec } from "../../model/job-spec.ts";
import type { Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { taskSpec } from "../tasks/task-spec.ts";
import { job, node, TestCluster } from "../testing/test-cluster.ts";
import { ITEM_BUFFER } from "./item-buffer.ts";

const HASH = "0".repeat(64);

function withArray(change: Partial<ArraySpec>) {
  const cluster = new TestCluster({ nodes: 2 });
  const { state } = cluster;
  const array = { count: 3, maxParallel: 0, items: [], only: [], ...change };
  cluster.submit(1, { command: ["echo", "{#}:{}"], array });
  const feed = (fromOffset: number, items: string[], error = "") => {
    const cursor = { fromOffset, nextOffset: fromOffset + 1, nextIndex: 0 };
    cluster.run({ kind: "feed-items", jobId: job(1), ...cursor, items, error });
  };
  const element = (index: number) => state.element(job(1), index);
  const cancel = (index: number) =>
    cluster.run({ kind: "cancel-job", jobId: element(index)?.id ?? job(0) });
  const argumentOf = (one: Job) => taskSpec(state, one, specOf(one.spec)).command[1];
  return { cluster, feed, element, cancel, waiting: () => [...state.pending()].map(argumentOf) };
}

test("an array waits for each chunk of its items, and takes a repeated chunk once", () => {
  const { cluster, feed, cancel, waiting } = withArray({ itemsHash: HASH, placeholders: true });

  feed(0, ["a"]);
  feed(0, ["a"]);
  expect(waiting()).toEqual(["1:a"]);
  cancel(0);
  expect(cluster.job(1).state).toBe("running");
  feed(1, ["", "{#}"]);

  expect(waiting()).toEqual(["2:", "3:{#}"]);
});

test("an array that is cancelled between two chunks finishes and frees its buffer", () => {
  const { cluster, feed } = withArray({ itemsHash: HASH });

  cluster.cancel(1);
  feed(0, ["a"]);

  expect(cluster.job(1).state).toBe("cancelled");
  expect([cluster.state.jobs.size, cluster.state.records(ITEM_BUFFER).size]).toEqual([1, 0]);
});

test("an unreadable list fails the array when its elements have finished", () => {
  const { cluster, feed, cancel } = withArray({ itemsHash: HASH });
  feed(0, ["a"]);

  feed(1, [], "it is lost");
  expect(cluster.job(1).state).toBe("running");
  cancel(0);

  expect(cluster.job(1)).toMatchObject({ state: "failed", run: { detail: "it is lost" } });
});

test("the element of a lost node fails, and a rolling run continues with the next node", () => {
  const { cluster, element } = withArray({ count: 0, allNodes: true, maxParallel: 1 });
  cluster.run({ kind: "fan-out", jobId: job(1), items: [node(1), node(2)], error: "" });

  cluster.mark(1, "lost");

  expect(element(0)).toMatchObject({ state: "failed", run: { detail: "node n1 is lost" } });
  expect([...cluster.state.pending()].map(({ spec }) => specOf(spec).require)).toEqual([
    ["node=n2"],
  ]);
});
