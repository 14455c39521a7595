import { expect, test } from "bun:test";
import { LIMITS } from "../../model/limits.ts";
import { DEAD_LETTER } from "../jobs/dead-letter.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { NOTIFICATION } from "../notifications/notification.ts";
import { job, node, reportOf, specWith, TestCluster } from "../testing/test-cluster.ts";

const spec = encodeSpec(
  specWith({ notify: [{ to: "https://example.com/hook", when: "any", secret: "" }] }),
);

function fail(cluster: TestCluster, principal: string, numbers: readonly number[]): void {
  const jobs = numbers.map((number) => ({ jobId: job(number), spec }));
  cluster.change({ kind: "submit-jobs", jobs }, { principal });
  const assignments = jobs.map(
    ({ jobId }) => ({ jobId, number: 1, nodeId: node(1), cause: "first" }) as const,
  );
  cluster.change({ kind: "assign-attempts", assignments });
  const reports = numbers.map((number) =>
    reportOf(cluster.newest(number), { end: "exited", exitCode: 1 }),
  );
  cluster.change({ kind: "report-attempts", reports });
}

test("another user's dead letter and notification survive a flood", () => {
  const cluster = new TestCluster({ nodes: 1 });
  fail(cluster, "user/alice", [1]);
  const flood = Array.from({ length: LIMITS.deadLetters + 200 }, (_, i) => i + 2);

  fail(cluster, "user/bob", flood);

  const [letters, notifications] = [
    cluster.state.records(DEAD_LETTER),
    cluster.state.records(NOTIFICATION),
  ];
  expect([letters.has(job(1)), notifications.has(`${job(1)}/0`)]).toEqual([true, true]);
  expect(letters.has(job(flood.length + 1))).toBe(true);
  expect(letters.size).toBeLessThanOrEqual(LIMITS.deadLetters);
  expect(notifications.size).toBeLessThanOrEqual(LIMITS.notifications);
});
