import { expect, test } from "bun:test";
import type { NodeId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { matchingNodes } from "../../scheduler/matching-nodes.ts";
import { PLAN_LIMITS, plan } from "../../scheduler/plan.ts";
import { WhyWaiting } from "../../scheduler/why-waiting.ts";
import { AT_DESK, addPersonalWorker } from "../../state/testing/personal-worker.ts";
import { job, node, nodeInfo, TestCluster } from "../../state/testing/test-cluster.ts";
import { scheduledJob, TestSchedule } from "../../state/testing/test-schedule.ts";
import { detailWithWorker } from "./awaited-worker.ts";

const NONE = new Set<NodeId>();
const inputOf = ({ state, now }: TestCluster) => ({
  view: state,
  now,
  suspects: NONE,
  lowOnDisk: NONE,
});
const explain = (cluster: TestCluster) => new WhyWaiting(inputOf(cluster)).of(job(1));
const alert = ({ state }: TestCluster): string =>
  detailWithWorker(state, { schedule: "nightly", kind: "stuck", detail: "late" });

function waitingRun(fields: Partial<JobSpec> = {}): TestSchedule {
  const cluster = new TestSchedule({ jobs: [scheduledJob({ ...AT_DESK, ...fields })] });
  cluster.fire(1);
  return cluster;
}

test("the alert names the missing account, and another user's worker is no candidate", () => {
  const cluster = waitingRun();
  addPersonalWorker(cluster, "user/eve", { labels: { "nl.account/user/alice": "" } });

  expect(alert(cluster)).toBe(
    "late; a job waits for the account of alice on desk: in that account, run nl worker up",
  );
  expect(explain(cluster)?.nodes.map(({ nodeId }) => nodeId)).toEqual([node(1)]);
});

test("the explanation and the alert name a worker only while it is offline", () => {
  const cluster = waitingRun();
  const { nodeId } = addPersonalWorker(cluster, "user/alice");
  expect(alert(cluster)).toBe("late");

  cluster.run({ kind: "mark-node", nodeId, liveness: "lost" });

  const words =
    "waits for w1, the personal worker of alice, which is offline: on desk, run nl worker up";
  expect([explain(cluster)?.words, alert(cluster)]).toEqual([words, `late; a job ${words}`]);
});

test.each([
  [1, {}],
  [13, { outputs: "optional" } as const],
])(
  "the explanation and the alert name a worker of level %d as too old for %j",
  (featureLevel, fields) => {
    const cluster = waitingRun(fields);
    addPersonalWorker(cluster, "user/alice", { featureLevel });

    for (const text of [explain(cluster)?.words, alert(cluster)]) {
      expect(text).toEndWith("too old for this job: on desk, upgrade nl and run nl worker up");
    }
  },
);

test("a driver that only a personal worker has keeps no job waiting", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.run({
    kind: "register-node",
    node: nodeInfo(1, { drivers: ["unshare"] }),
  });
  addPersonalWorker(cluster, "user/alice", { drivers: ["docker"] });
  cluster.submit(1, { driver: "docker" });
  cluster.submit(2);

  const { assignments } = plan({
    ...inputOf(cluster),
    unanswering: NONE,
    inFlight: [],
    policy: "least-loaded",
    limits: PLAN_LIMITS,
  });

  expect(assignments.map(({ nodeId }) => nodeId)).toEqual([node(1), node(1)]);
  expect(matchingNodes(cluster.state, cluster.job(2))).toEqual({ ok: true, value: [node(1)] });
});
