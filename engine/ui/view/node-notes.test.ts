import { expect, test } from "bun:test";
import { nodeNotes } from "./node-notes.ts";
import { sampleNode } from "./testing/sample-model.ts";

test("notes show the user, age and message of a drain, and low disk space", () => {
  const drain = { startedAt: 1_000, principal: "user/alice", message: "new kernel" };
  const nodes = [
    sampleNode("n1"),
    sampleNode("n2", { eligibility: "drained", drain }),
    sampleNode("n3", { lowDisk: true }),
  ];

  expect(nodeNotes(nodes, 301_000)).toEqual([
    "n3 accepts no new jobs: its disk is almost full",
    "n2 is drained (requested by alice 5m00s ago): new kernel",
  ]);
});
