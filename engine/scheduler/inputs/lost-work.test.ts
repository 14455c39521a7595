import { expect, spyOn, test } from "bun:test";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import type { ConcurrencyOverlap, JobSpec } from "../../model/job-spec.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { lineageOf } from "../../state/lineage/find-lineage.ts";
import { job, node, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { inputObstacle } from "./input-obstacle.ts";
import { lostWork } from "./lost-work.ts";

/** Job 1 left an artifact on n1; job 2 depends on it and was assigned to n2. */
function waiting(change: Partial<JobSpec> = {}): TestCluster {
  const cluster = new TestCluster({ nodes: 2 });
  cluster.start(1, { name: "build", artifacts: ["*"], ...change }, 1);
  cluster.finish(1, 0);
  cluster.submit(2, { after: [{ job: job(1), when: "success" }] });
  cluster.assign(2, 2);
  return cluster;
}

const obstacleIn = (cluster: TestCluster, silent: readonly NodeId[]) =>
  inputObstacle(
    { view: cluster.state, now: 0 as UnixMillis, suspects: new Set(silent) },
    cluster.job(2),
  );

function lostIn(cluster: TestCluster, silent: readonly NodeId[] = [node(1)]) {
  const lost = new Set(obstacleIn(cluster, silent)?.recomputable);
  return lostWork(cluster.state, { waiting: [cluster.job(2)], lost });
}

test("a job whose artifacts are on an unreachable node is rerun once", () => {
  const cluster = waiting();

  const [lost, ...others] = lostIn(cluster);
  if (lost === undefined) throw new Error("build is to run again");

  expect(others).toEqual([]);
  expect([lost.rerunOf, lost.principal]).toEqual([job(1), cluster.job(1).principal]);
  const { jobId, rerunOf, spec } = lost;
  cluster.run({ kind: "submit-jobs", jobs: [{ jobId, rerunOf, spec: encodeSpec(spec) }] });
  expect(lostIn(cluster)).toEqual([]);
  expect(obstacleIn(cluster, [node(1)])?.words).toBe(
    `waits for ${jobId} to recompute the files of build`,
  );
});

test("another user cannot prevent it by taking the id of the new run", () => {
  const cluster = waiting();
  const jobs = lostIn(cluster).map(({ jobId }) => ({ jobId, spec: encodeSpec(specWith()) }));

  cluster.change({ kind: "submit-jobs", jobs }, { principal: "user/bob" });

  expect(lostIn(cluster).map(({ jobId }) => cluster.state.jobs.has(jobId))).toEqual([false]);
});

test("nothing runs again in the name of a disabled user", () => {
  const cluster = waiting();
  const name = cluster.job(1).principal.replace("user/", "");

  cluster.change({ kind: "set-user", name, role: "", disabled: true }, { principal: "user/root" });

  expect(lostIn(cluster)).toEqual([]);
});

test.each<ConcurrencyOverlap>(["queue", "replace", "refuse"])(
  "%s: it runs again alongside the job that waits for it and has its key",
  (overlap) => {
    const concurrency = { key: "deploy", overlap };
    const cluster = new TestCluster({ nodes: 2 });
    cluster.start(1, { name: "build", artifacts: ["*"], concurrency }, 1);
    cluster.finish(1, 0);
    cluster.submit(2, { after: [{ job: job(1), when: "success" }], concurrency });
    cluster.assign(2, 2);

    for (const { jobId, rerunOf, spec } of lostIn(cluster)) {
      cluster.run({ kind: "submit-jobs", jobs: [{ jobId, rerunOf, spec: encodeSpec(spec) }] });
    }

    expect(
      lineageOf(cluster.state, job(1))
        .jobs.slice(1)
        .map(({ reason }) => reason),
    ).toEqual(["queued"]);
    expect(cluster.job(2)).toMatchObject({ state: "assigned", reason: "" });
  },
);

test("a rerun's artifacts are lost only with its own node, which triggers another rerun", () => {
  const cluster = new TestCluster({ nodes: 3 });
  cluster.start(1, { name: "build", artifacts: ["*"] }, 1);
  cluster.finish(1, 0);
  cluster.submit(2, { after: [{ job: job(1), when: "success" }] });
  cluster.assign(2, 3);
  const runAgain = (nodeId: NodeId): void => {
    for (const { jobId, rerunOf, spec } of lostIn(cluster)) {
      cluster.run({ kind: "submit-jobs", jobs: [{ jobId, rerunOf, spec: encodeSpec(spec) }] });
      const assignment = { jobId, number: 1, nodeId, cause: "first" } as const;
      cluster.run({ kind: "assign-attempts", assignments: [assignment] });
      const [attempt] = cluster.state.attemptsOf(jobId);
      if (attempt === undefined) throw new Error("it was assigned");
      cluster.reportAttempt(attempt, { end: "exited", exitCode: 0 });
    }
  };

  runAgain(node(2));
  const rerun = lineageOf(cluster.state, job(1)).latest().latest.id;
  const lostNow = (...silent: readonly NodeId[]) =>
    lostIn(cluster, silent).map(({ rerunOf }) => rerunOf);

  expect(lostNow(node(1))).toEqual([]);
  expect(lostNow(node(1), node(2))).toEqual([rerun]);
  expect(lostNow(node(2))).toEqual([rerun]);
  expect(obstacleIn(cluster, [node(2)])?.words).toBe(
    "waits for node n2, which has the files of build",
  );
});

test("a rerun that would be rejected is not proposed, and the waiting job reports why", () => {
  const cluster = waiting({ secrets: [{ name: "token", variable: "" }] });
  const limitTo = (jobs: number) =>
    cluster.run({ kind: "set-quota", user: "alice", running: 0, jobs, share: 0 });
  const found = () => [lostIn(cluster).length, obstacleIn(cluster, [node(1)])?.words];
  const waits = "waits for node n1, which has the files of build";

  limitTo(1);
  expect(found()).toEqual([
    0,
    `${waits}: it cannot be rerun because alice has reached the job quota of 1`,
  ]);
  limitTo(2);
  expect(found()).toEqual([0, `${waits}: it cannot be rerun because secret token does not exist`]);
  const value = { sealed: "", sealedBy: "", users: [], mayChangeAny: false };
  cluster.run({ kind: "set-secret", name: "token", ...value });
  expect(found()).toEqual([1, waits]);
});

test("no rerun while the node responds, or if the spec forbids it", () => {
  expect(lostIn(waiting(), [node(2)])).toEqual([]);
  expect(lostIn(waiting({ once: true }))).toEqual([]);
  expect(lostIn(waiting({ onLost: "fail" }))).toEqual([]);
  expect(lostIn(waiting({ artifacts: [] }))).toEqual([]);
});

test.each([
  [{ here: "/srv" }, 0],
  [{ driver: "plain" }, 0],
  [{ here: "/srv", isOnLostExplicit: true }, 1],
  [{ driver: "plain", isOnLostExplicit: true }, 1],
] as const)("a completed job with %j is repeated %d times", (fields, count) => {
  expect(lostIn(waiting({ ...fields, artifacts: [], outputs: "required" }))).toHaveLength(count);
});

test("only the array elements that ran there are rerun, with one scan for all dependents", () => {
  const cluster = new TestCluster({ nodes: 2 });
  const array = { count: 3, maxParallel: 0, items: [], only: [] };
  cluster.submit(1, { name: "shards", artifacts: ["*"], array });
  for (const index of [0, 1, 2]) {
    const jobId = elementId(job(1), index);
    const nodeId = node(index === 1 ? 1 : 2);
    const assignment = { jobId, number: 1, nodeId, cause: "first" } as const;
    cluster.change({ kind: "assign-attempts", assignments: [assignment] });
    const [attempt] = cluster.state.attemptsOf(jobId);
    if (attempt === undefined) throw new Error("it was assigned");
    cluster.reportAttempt(attempt, { end: "exited", exitCode: 0 });
  }
  for (const number of [2, 3, 4]) {
    cluster.submit(number, { after: [{ job: job(1), when: "success" }] });
    cluster.assign(number, 2);
  }
  const lost = new Set(obstacleIn(cluster, [node(1)])?.recomputable);
  const waiting = [2, 3, 4].map((number) => cluster.job(number));
  const lookups = spyOn(cluster.state.jobs, "get");

  const reruns = lostWork(cluster.state, { waiting, lost });

  expect(reruns.map(({ spec }) => spec.array?.only)).toEqual([[1]]);
  expect(lookups.mock.calls.filter(([id]) => id === elementId(job(1), 1))).toHaveLength(1);
  lookups.mockRestore();
  expect(obstacleIn(cluster, [node(1)])?.words).toBe(
    "waits for node n1, which has the files of shards/1",
  );
});
