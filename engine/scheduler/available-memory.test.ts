import { expect, test } from "bun:test";
import { type AttemptId, attemptId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { job, nodeInfo, reportOf, TestCluster } from "../state/testing/test-cluster.ts";
import { withAvailableMemory } from "./available-memory.ts";

const GIB = 1024 ** 3;
const resources = { cpuMillis: 100, memoryBytes: GIB, memoryMaxBytes: 64 * GIB, pids: 8 };

/** Node 1 has 8 GiB and runs the job; node 2 has 32 GiB and no Docker. */
function availableGib(spec: Partial<JobSpec>, lost: readonly number[] = []): number | undefined {
  const cluster = new TestCluster({ nodes: 2 });
  const large = { memoryBytes: 32 * GIB, drivers: ["bubblewrap"] };
  cluster.run({ kind: "register-node", node: nodeInfo(2, large) });
  cluster.start(1, { resources, ...spec });
  for (const number of lost) cluster.mark(number, "lost");
  const report = reportOf(cluster.newest(1), { end: "oom-killed", memoryAvailableBytes: 1 });
  const bytes = withAvailableMemory(cluster.state, report).memoryAvailableBytes;
  return bytes && bytes / GIB;
}

test("memory can grow to the largest node on which the job can run, less its /tmp", () => {
  expect(availableGib({})).toBe(32);
  expect(availableGib({ tmpBytes: GIB })).toBe(31);
  expect(availableGib({ image: "alpine" })).toBe(8);
  expect(availableGib({ require: ["node=n1"] })).toBe(8);
});

test("a lost node counts only if no other node can run the job", () => {
  expect(availableGib({}, [2])).toBe(8);
  expect(availableGib({ image: "alpine" }, [1])).toBe(8);
});

test("the report of a job without memory_max gets no value, whatever its node sent", () => {
  expect(availableGib({ resources: { ...resources, memoryMaxBytes: 0 } })).toBeUndefined();
});

test("a report that arrives before the leader has applied its assignment is limited too", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.start(1, { resources, tmpBytes: GIB });
  const report = reportOf(cluster.newest(1), { end: "oom-killed" });
  const available = (id: AttemptId) =>
    withAvailableMemory(cluster.state, { ...report, attemptId: id }).memoryAvailableBytes;

  expect(available(attemptId(job(1), 2))).toBe(7 * GIB);
  expect(available(attemptId(job(2), 1))).toBe(8 * GIB);
});
