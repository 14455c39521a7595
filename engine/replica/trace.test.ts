import { expect, test } from "bun:test";
import type { TraceName } from "../raft/types.ts";
import { FakeCluster } from "./testing/fake-cluster.ts";

test("a replica reports the core's transitions to its tracer", () => {
  const names = new Set<TraceName>();
  const cluster = new FakeCluster(1, () => ({ trace: ({ name }) => names.add(name) }));

  cluster.start();
  cluster.leader();

  expect([...names]).toEqual(expect.arrayContaining(["init", "become-leader", "commit"]));
});
