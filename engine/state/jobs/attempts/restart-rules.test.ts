import { describe, expect, test } from "bun:test";
import { INTERRUPTION_LEVEL } from "../../../model/feature-level.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { COMPAT_LABEL } from "../../../model/jobs/spec-kinds.ts";
import { SHUTDOWN_DETAIL } from "../../../model/node/shutdown.ts";
import { node, nodeInfo, specWith, TestCluster } from "../../testing/test-cluster.ts";
import { outlastsDrain } from "./restart-rules.ts";

const HERE = { here: "/srv", machine: "desk" };
const RETRIES = { ...specWith({}).retries, count: 1 };

const INTERRUPTIONS: Readonly<Record<string, (cluster: TestCluster) => unknown>> = {
  "a shutdown": (cluster) =>
    cluster.report(1, { end: "drained", exitCode: 0, detail: SHUTDOWN_DETAIL }),
  "a drain": (cluster) => cluster.report(1, { end: "drained" }),
  "the end of the lease": (cluster) => cluster.report(1, { end: "lease-lost" }),
  "the death of the task host": (cluster) => cluster.report(1, { end: "agent-fault" }),
  "the loss of the node": (cluster) =>
    cluster.run({ kind: "mark-node", nodeId: node(1), liveness: "lost" }),
};

const JOBS: readonly (readonly [string, Partial<JobSpec>, string, boolean])[] = [
  ["here", HERE, "plain", false],
  ["plain", { driver: "plain" }, "plain", false],
  ["auto without a sandbox", {}, "plain", false],
  ["auto in a sandbox", {}, "unshare", true],
  ["a container with a network", { image: "alpine", network: "bridge" }, "docker", true],
  ["here with retries", { ...HERE, retries: RETRIES }, "plain", true],
  ["here with on_lost: rerun", { ...HERE, isOnLostExplicit: true }, "plain", true],
  ["here with several machines", { ...HERE, machine: "desk,spare" }, "plain", true],
  ["sbatch", { ...HERE, env: { SLURM_JOB_NAME: "wrap" } }, "plain", true],
  ["nomad-lite", { labels: { [COMPAT_LABEL]: "true" } }, "plain", true],
];

function running(change: Partial<JobSpec>, driver: string, level?: number): TestCluster {
  const cluster = new TestCluster({ nodes: 2, ...(level && { featureLevel: level }) });
  cluster.submit(1, change);
  cluster.assign(1);
  cluster.report(1, { phase: "running", startedAt: cluster.now, driver });
  return cluster;
}

describe.each(Object.entries(INTERRUPTIONS))("after %s", (_, interrupt) => {
  test.each(JOBS)("%s starts again only if it may", (_name, change, driver, mayRestart) => {
    const cluster = running(change, driver);

    interrupt(cluster);

    expect(cluster.job(1)).toMatchObject(
      mayRestart
        ? { state: "pending", run: { failures: 0 } }
        : { state: "failed", reason: "interrupted", run: { exitCode: null } },
    );
  });

  test("a job that never started is requeued", () => {
    const cluster = new TestCluster({ nodes: 2 });
    cluster.submit(1, HERE);
    cluster.assign(1);

    interrupt(cluster);

    expect(cluster.job(1).state).toBe("pending");
  });

  test("the previous feature level starts every job again", () => {
    const cluster = running(HERE, "plain", INTERRUPTION_LEVEL - 1);

    interrupt(cluster);

    expect(cluster.job(1).state).toBe("pending");
  });
});

describe("the deadline of a drain", () => {
  const drain = { kind: "drain-node", nodeId: node(1), deadlineMillis: 1, message: "" } as const;
  const byDefault = { ...drain, keepDeadline: true, isDefaultDeadline: true };
  const isSpared = (cluster: TestCluster) => outlastsDrain(cluster.state, cluster.newest(1));

  test.each([
    ...JOBS,
    ["once", { once: true }, "docker", false],
    ["on_lost: fail", { onLost: "fail" }, "docker", false],
  ] as const)("by default stops %s only if it starts again", (_, change, driver, mayRestart) => {
    const cluster = running(change, driver);

    cluster.run(byDefault);

    expect(isSpared(cluster)).toBe(!mayRestart);
  });

  test.each([
    ["a drain", drain],
    ["a removal", { kind: "leave-node", nodeId: node(1), deadlineMillis: 1 }],
  ] as const)("of %s stops every job once a user has given it", (_, given) => {
    const cluster = running(HERE, "plain");
    cluster.run(byDefault);

    cluster.run(given);
    cluster.run(byDefault);

    expect(isSpared(cluster)).toBe(false);
  });

  test("stays a default when the node restarts", () => {
    const cluster = running(HERE, "plain");
    cluster.run({
      kind: "leave-node",
      nodeId: node(1),
      deadlineMillis: 1,
      isDefaultDeadline: true,
    });

    cluster.run({ kind: "register-node", node: nodeInfo(1) });

    expect(isSpared(cluster)).toBe(true);
  });
});
