import { expect, test } from "bun:test";
import { SPEC_DEFAULTS } from "../../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { limitLabels } from "../../../model/node/limit-enforcement.ts";
import { nodeInfo, TestCluster } from "../../testing/test-cluster.ts";

const MIB = 1024 * 1024;
const SMALL = { resources: { ...SPEC_DEFAULTS.resources, memoryBytes: 64 * MIB } };

/** Only Docker enforces limits on the node. */
function ended(spec: Partial<JobSpec>, { driver = "plain", peak = 300 }) {
  const cluster = new TestCluster({ nodes: 1 });
  const labels = limitLabels([
    { name: "docker", usable: true, limits: ["memory"] },
    { name: "plain", usable: false, limits: [] },
  ]);
  cluster.run({ kind: "register-node", node: nodeInfo(1, { labels }) });
  cluster.start(1, spec);
  cluster.report(1, { end: "exited", exitCode: 0, driver, peakMemoryBytes: peak * MIB });
  expect(cluster.job(1).state).toBe("completed");
  return [cluster.newest(1).limits, cluster.job(1).run?.detail];
}

test("a job that exceeds a limit which its node cannot enforce completes with a note", () => {
  expect(ended(SMALL, {})).toEqual([
    "memory=none",
    "it exceeded its memory limit of 64 MiB (peak 300 MiB), which n1 cannot enforce",
  ]);
  expect(ended({ here: "/srv", givenLimits: ["memoryBytes"] }, {})[1]).toContain("of 256 MiB");
});

test("there is no note within the limit, or if the kernel enforces it", () => {
  expect(ended(SMALL, { peak: 64 })).toEqual(["memory=none", ""]);
  expect(ended({ ...SMALL, tmpBytes: 300 * MIB }, {})).toEqual(["memory=none", ""]);
  expect(ended(SMALL, { driver: "docker" })).toEqual(["memory=kernel", ""]);
});

test("nothing is recorded for a default or an unreported driver", () => {
  expect(ended({}, {})).toEqual([undefined, ""]);
  expect(ended(SMALL, { driver: "unshare" })).toEqual([undefined, ""]);
  expect(ended({ here: "/srv" }, {})).toEqual([undefined, ""]);
});
