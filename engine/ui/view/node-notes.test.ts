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

test("notes give the remedy for a few live nodes that cannot be reached, and name the rest", () => {
  const nodes = ["w1", "w2", "w3", "w4"].map((id) => sampleNode(id, { unreachable: `fix ${id}` }));
  const lost = sampleNode("w0", { unreachable: "fix w0", liveness: "lost" });

  const notes = nodeNotes([lost, ...nodes], 0);

  expect(notes).toEqual(["fix w1", "fix w2", "fix w3", "w4 cannot be reached either"]);
});
