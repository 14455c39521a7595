import { expect, test } from "bun:test";
import { assert } from "../../lib/assert.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { job, node, TestCluster } from "../../state/testing/test-cluster.ts";
import { driverNotes } from "./driver-notes.ts";

test("an element gets a note if its kind of driver is not that of the first", () => {
  const cluster = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
  const { state } = cluster;
  cluster.submit(1, { array: { count: 3, maxParallel: 0, items: [], only: [] } });

  const notes = ["unshare", "bubblewrap", "docker"].map((driver, index) => {
    const element = state.element(job(1), index);
    assert(element !== undefined, "the array has created its elements");
    const assignment = { jobId: element.id, number: 1, nodeId: node(1), cause: "first" } as const;
    cluster.change({ kind: "assign-attempts", assignments: [assignment] });
    for (const attempt of state.attemptsOf(element.id)) {
      cluster.reportAttempt(attempt, { end: "exited", exitCode: 0, driver });
    }
    return driverNotes(element, state).map(({ text }) => text);
  });

  const mixed = "with the docker driver, but its array began with the process driver";
  expect(notes).toEqual([[], [], [expect.stringContaining(mixed)]]);
});
