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
    "n3 reports disk full: its disk is almost full, so it accepts no new jobs",
    "n2 is drained (by alice 5m ago): new kernel",
  ]);
});

test.each([
  { drainDeadlineAt: 7_200_000, text: "deadline in 2h00m" },
  { drainDeadlineAt: 0, text: "no deadline" },
])("the note of a draining node has its deadline: $text", ({ drainDeadlineAt, text }) => {
  const drain = { startedAt: 0, principal: "user/alice", message: "" };
  const node = sampleNode("n1", { eligibility: "draining", drain, drainDeadlineAt });

  expect(nodeNotes([node], 0)).toEqual([`n1 is draining, ${text} (by alice 0s ago)`]);
});

test("notes give the remedy for a few live nodes that cannot be reached, and name the rest", () => {
  const nodes = ["w1", "w2", "w3", "w4"].map((id) => sampleNode(id, { unreachable: `fix ${id}` }));
  const lost = sampleNode("w0", { unreachable: "fix w0", liveness: "lost" });

  const notes = nodeNotes([lost, ...nodes], 0);

  expect(notes).toEqual([
    "fix w1",
    "fix w2",
    "fix w3",
    "w4 cannot be reached either",
    "w0 is down: the leader cannot reach it",
  ]);
});
