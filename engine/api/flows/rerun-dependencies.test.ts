import { expect, spyOn, test } from "bun:test";
import type { JobId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { elementId } from "../../state/flows/element-id.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { job, TestCluster } from "../../state/testing/test-cluster.ts";
import { rerunDependencies } from "./rerun-dependencies.ts";

test("a rerun element is found without scanning a large array", () => {
  const cluster = new TestCluster({ nodes: 1, featureLevel: 3 });
  const array = { count: 100_000, maxParallel: 1, items: [], only: [] };
  cluster.submit(1, { array });
  const again = (jobId: JobId, rerunOf: JobId, index: number) => {
    const one = { ...array, only: [index] };
    const spec = encodeSpec({
      ...SPEC_DEFAULTS,
      name: "",
      command: ["x"],
      image: "",
      env: {},
      labels: {},
      array: one,
    });
    cluster.run({ kind: "submit-jobs", jobs: [{ jobId, rerunOf, spec }] });
  };
  again(job(2), elementId(job(1), 0), 0);
  // The original element has been removed.
  again(job(3), elementId(job(1), 70_000), 70_000);
  again(job(4), job(99), 5);
  const looks = spyOn(cluster.state, "rerunsOf");

  const after = rerunDependencies(
    cluster.state,
    [{ job: job(1), when: "success" }],
    cluster.job(1).principal,
  );

  expect(after.map((one) => one.job)).toEqual([job(1), job(2), job(3)]);
  expect(looks.mock.calls.length).toBeLessThan(100);
});
