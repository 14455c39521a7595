import { expect, spyOn, test } from "bun:test";
import { assert } from "../lib/assert.ts";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import type { UnixMillis } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { elementId } from "../state/arrays/element-id.ts";
import type { Attempt, Job } from "../state/cluster-state.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { job, node, START, TestCluster } from "../state/testing/test-cluster.ts";
import { taskRequest } from "./task-request.ts";

const LINKS = { flow: "", rerunOf: "", array: "", index: 0, elements: null } as const;
const RUN = { schedule: "s", createdIndex: 1, at: START, timezone: "UTC", runId: "r", step: "" };

type Situation = {
  readonly job?: Partial<Pick<Job, "principal" | "links" | "scheduled">>;
  readonly spec?: Partial<JobSpec>;
  readonly attempt?: Partial<Attempt>;
  /** Whether Alice has another job, which is pending. */
  readonly hasWaiting?: boolean;
};

function backlogOf(situation: Situation): string | undefined {
  const cluster = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
  cluster.start(1, situation.spec);
  if (situation.hasWaiting) cluster.submit(2, { command: ["other"] });
  const attempt = { ...cluster.newest(1), ...situation.attempt };
  const changed = { ...cluster.job(1), ...situation.job };
  spyOn(cluster.state.jobs, "get").mockReturnValue(changed);
  const request = taskRequest(cluster.state, attempt, { clusterId: "c1", specOf });
  expect(request?.missing).toBeUndefined();
  return request?.backlog;
}

test("a job is in its owner's backlog only while their jobs wait", () => {
  expect(backlogOf({ hasWaiting: true })).toBe("user/alice");
  expect(backlogOf({ attempt: { ahead: "queued" }, job: { links: LINKS } })).toBe("user/alice");
  expect(backlogOf({})).toBeUndefined();
  expect(backlogOf({ hasWaiting: true, job: { principal: "user/bob" } })).toBeUndefined();
});

test.each<[string, Situation]>([
  ["of a team", { job: { principal: "user/team:data" } }],
  ["of a schedule", { job: { scheduled: RUN as Job["scheduled"] } }],
  ["of an array", { job: { links: { ...LINKS, array: job(2) } } }],
  ["that outlives the lease", { spec: { onLost: "wait" } }],
  ["with a longer lease", { spec: { lostAfterMillis: 600_000 } }],
])("a job %s is in no backlog", (_, situation) => {
  expect(backlogOf({ ...situation, attempt: { ahead: "queued" } })).toBeUndefined();
});

// The other element collects nothing while it starts or ends, and a rerun can replace its artifacts.
test.each([
  ["completed meanwhile", { startedAt: 3_000, finishedAt: 5_000 }],
  ["is still running", { startedAt: 3_000 }],
])("a retry resumes all files of its failed attempt, although another element %s", (_, other) => {
  const cluster = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
  const array = { count: 2, maxParallel: 0, items: [], only: [], itemsFrom: "" };
  cluster.submit(1, { array, here: "/data", machine: "a", driver: "plain", artifacts: ["*.csv"] });
  const run = (index: number, { startedAt = 0, finishedAt = 0, exitCode = 0 }): Attempt => {
    const jobId = elementId(job(1), index);
    const assignments = [{ jobId, number: 1, nodeId: node(1), cause: "first" } as const];
    cluster.wait(START + startedAt - cluster.now);
    cluster.run({ kind: "assign-attempts", assignments });
    const [attempt] = cluster.state.attemptsOf(jobId);
    assert(attempt !== undefined, "the element is assigned");
    const end = {
      end: "exited",
      exitCode,
      finishedAt: (START + finishedAt) as UnixMillis,
    } as const;
    cluster.reportAttempt(attempt, {
      startedAt: cluster.now,
      ...(finishedAt ? end : { phase: "running" }),
    });
    return attempt;
  };
  const failed = run(0, { startedAt: 1_000, finishedAt: 8_000, exitCode: 1 });
  run(1, other);

  const periods = taskRequest(cluster.state, failed, { clusterId: "c1", specOf })?.earlierAttempts;

  const isResumed = (at: number) =>
    periods?.some(({ from, to }) => from <= START + at && START + at <= to);
  expect([500, 2_990, 4_000, 4_990, 9_000].filter(isResumed)).toEqual([2_990, 4_000, 4_990]);
});
