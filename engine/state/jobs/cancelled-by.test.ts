import { expect, test } from "bun:test";
import { MAINTENANCE_LEVEL, V1_LEVEL } from "../../model/feature-level.ts";
import { job, TestCluster } from "../testing/test-cluster.ts";

test.each([
  [V1_LEVEL, undefined],
  [MAINTENANCE_LEVEL, "user/olga"],
])("at level %d a running job is cancelled by %p, the first to request it", (level, expected) => {
  const cluster = new TestCluster({ nodes: 1, featureLevel: level });
  cluster.start(1);

  for (const principal of ["user/olga", "user/bob"]) {
    cluster.change({ kind: "cancel-job", jobId: job(1) }, { principal });
  }
  cluster.finish(1, 143);

  expect([cluster.job(1).state, cluster.job(1).cancelledBy]).toEqual(["cancelled", expected]);
});
