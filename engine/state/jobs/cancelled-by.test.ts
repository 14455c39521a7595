import { expect, test } from "bun:test";
import { job, TestCluster } from "../testing/test-cluster.ts";

test("a running job is cancelled by the first user to request it", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.start(1);

  for (const principal of ["user/olga", "user/bob"]) {
    cluster.change({ kind: "cancel-job", jobId: job(1) }, { principal });
  }
  cluster.finish(1, 143);

  expect([cluster.job(1).state, cluster.job(1).cancelledBy]).toEqual(["cancelled", "user/olga"]);
});
