import { expect, test } from "bun:test";
import { elementId } from "../../state/jobs/element-id.ts";
import { job, node, TestCluster } from "../../state/testing/test-cluster.ts";
import { rerunSpec } from "./rerun-job.ts";

test("a running array reruns failed elements; a finished one all that did not complete", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.submit(1, { array: { count: 5, maxParallel: 3, items: [], only: [] } });
  for (const [index, exitCode] of [0, 1].entries()) {
    const jobId = elementId(job(1), index);
    const assignment = { jobId, number: 1, nodeId: node(1), cause: "first" } as const;
    cluster.run({ kind: "assign-attempts", assignments: [assignment] });
    for (const attempt of cluster.state.attemptsOf(jobId)) {
      cluster.reportAttempt(attempt, { end: "exited", exitCode });
    }
  }
  const failed = () =>
    rerunSpec(cluster.state, cluster.job(1), { onlyFailed: true, after: [] }).array?.only;

  expect(failed()).toEqual([1]);
  cluster.cancel(1);
  expect(failed()).toEqual([1, 2, 3, 4]);
});
