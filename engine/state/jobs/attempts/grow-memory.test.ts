import { describe, expect, test } from "bun:test";
import type { JobId } from "../../../model/ids.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import type { AttemptReport } from "../../command.ts";
import { job, node, reportOf, specWith, TestCluster } from "../../testing/test-cluster.ts";
import { grownMemoryOf, memoryOf } from "./grow-memory.ts";

const MIB = 1024 ** 2;
const OOM = { end: "oom-killed", exitCode: 137, signal: "SIGKILL" } as const;

const growing = (maxMib: number, change: Partial<JobSpec> = {}): Partial<JobSpec> => ({
  resources: { cpuMillis: 100, memoryBytes: 64 * MIB, memoryMaxBytes: maxMib * MIB, pids: 8 },
  ...change,
});

const newCluster = () => new TestCluster({ nodes: 2 });

/** Ends every attempt of the job in the same way, and returns the memory of each in MiB. */
function sizesUntilFinished(cluster: TestCluster, ending: Partial<AttemptReport>): number[] {
  while (cluster.job(1).state === "pending") {
    cluster.assign(1);
    cluster.report(1, ending);
  }
  return cluster.state.attemptsOf(job(1)).map(({ memoryBytes }) => (memoryBytes ?? 0) / MIB);
}

describe("memory_max", () => {
  test("doubles the memory up to the maximum, and only then uses up retries", () => {
    const cluster = newCluster();
    cluster.submit(1, growing(300, { retries: { ...specWith().retries, count: 1 } }));

    expect(sizesUntilFinished(cluster, OOM)).toEqual([64, 128, 256, 300, 300]);
    expect(cluster.job(1)).toMatchObject({ reason: "oom-killed", run: { failures: 2 } });
    const causes = cluster.state.attemptsOf(job(1)).map(({ cause }) => cause);
    expect(causes).toEqual(["first", ...Array(3).fill("out-of-memory"), "retry"]);
    expect(cluster.state.heldOn(node(1)).memoryBytes).toBe(0);
  });

  test("stops at the most that a node can give", () => {
    const cluster = newCluster();
    cluster.submit(1, growing(4096));

    const sizes = sizesUntilFinished(cluster, { ...OOM, memoryAvailableBytes: 200 * MIB });

    expect(sizes).toEqual([64, 128, 200]);
  });

  test.each([
    { end: "exited", exitCode: 137 },
    { end: "signalled", exitCode: 137, signal: "SIGKILL" },
    { end: "timeout" },
  ] as const)("does not grow after %j", (ending) => {
    const cluster = newCluster();
    cluster.submit(1, growing(512, { retries: { ...specWith().retries, count: 1 } }));

    expect(sizesUntilFinished(cluster, ending)).toEqual([64, 64]);
  });

  test("keeps the grown size through a lost node, and reserves it", () => {
    const cluster = newCluster();
    cluster.start(1, growing(512));
    cluster.report(1, OOM);
    cluster.assign(1);

    cluster.mark(1, "lost");
    cluster.assign(1, 2);

    expect(cluster.state.heldOn(node(2)).memoryBytes).toBe(128 * MIB);
  });

  test("a cancelled job does not run again", () => {
    const cluster = newCluster();
    cluster.start(1, growing(512));
    cluster.cancel(1);

    cluster.report(1, OOM);

    expect(cluster.job(1).state).toBe("cancelled");
  });

  test("ignores an assignment that was planned before a late result raised the memory", () => {
    const cluster = newCluster();
    cluster.start(1, growing(512));
    cluster.mark(1, "lost");
    const planned = { jobId: job(1), number: 2, nodeId: node(2), cause: "node-lost" } as const;
    cluster.report(1, OOM);

    cluster.run({ kind: "assign-attempts", assignments: [planned] });

    expect(cluster.job(1).state).toBe("pending");
  });

  test("recognizes a repeated submission after growth, also once the job is deleted", () => {
    const cluster = newCluster();
    cluster.submit(1, growing(128));
    sizesUntilFinished(cluster, OOM);

    expect(cluster.submit(1, growing(128))).toMatchObject({ kind: "ok", existed: true });
    cluster.collect(1);
    expect(cluster.submit(1, growing(128))).toMatchObject({ kind: "ok", existed: true });
    expect(cluster.submit(1, growing(256)).kind).toBe("refused");
  });

  test("waiting and later elements start at the size that worked, not at one that failed", () => {
    const cluster = newCluster();
    const array = { count: 3, maxParallel: 2, items: [], only: [] };
    cluster.submit(1, growing(512, { array }));
    const element = (index: number) => cluster.state.element(job(1), index);
    const sizeOf = (index: number) => memoryOf(element(index)?.spec ?? cluster.job(1).spec) / MIB;
    const first = element(0)?.id ?? job(0);

    runOnce(cluster, first, OOM);
    runOnce(cluster, first, OOM);
    expect([sizeOf(0), sizeOf(1)]).toEqual([256, 64]);
    runOnce(cluster, first, { end: "exited", exitCode: 0 });

    expect(element(2)?.state).toBe("pending");
    expect([sizeOf(1), sizeOf(2)]).toEqual([256, 256]);
    expect(cluster.submit(1, growing(512, { array }))).toMatchObject({ existed: true });
  });
});

function runOnce(cluster: TestCluster, jobId: JobId, ending: Partial<AttemptReport>): void {
  const { state } = cluster;
  const spec = state.jobs.get(jobId)?.spec;
  const number = state.attemptsOf(jobId).length + 1;
  const grownMemoryBytes = spec && grownMemoryOf(spec);
  const assignment = { jobId, number, nodeId: node(1), cause: "first", grownMemoryBytes } as const;
  cluster.run({ kind: "assign-attempts", assignments: [assignment] });
  const reports = state.liveAttempts(node(1)).map((attempt) => reportOf(attempt, ending));
  cluster.run({ kind: "report-attempts", reports });
}
