import { expect, test } from "bun:test";
import { attemptId, type Index } from "../../../model/ids.ts";
import { Applying } from "../../applying.ts";
import { TestCluster } from "../../testing/test-cluster.ts";

function withAttempt() {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.submit(1);
  cluster.assign(1);
  const { state } = cluster;
  const applying = new Applying({ state, index: 99 as Index, at: state.appliedAt, principal: "" });
  return { applying, attempt: cluster.newest(1) };
}

test("a second live attempt of a job stops the node", () => {
  const { applying, attempt } = withAttempt();
  const second = { ...attempt, id: attemptId(attempt.jobId, 2), number: 2 };

  expect(() => applying.putAttempt(second)).toThrow("one live attempt");
});

test("a change to an attempt that has exited stops the node", () => {
  const { applying, attempt } = withAttempt();
  applying.putAttempt({ ...attempt, state: "exited" });

  expect(() => applying.putAttempt({ ...attempt, state: "running" })).toThrow("finished attempt");
});
