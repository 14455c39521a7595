import { describe, expect, test } from "bun:test";
import { ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { Job } from "../../state/cluster-state.ts";
import { bindFlow } from "../../state/flows/bind-flow.ts";
import { flowById } from "../../state/flows/flow.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { idleMillis } from "../../state/jobs/run-times.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { lastFlow } from "../../state/lineage/flow-chain.ts";
import { newerRun, originalFlow, ownRuns } from "../../state/lineage/latest-runs.ts";
import { job, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { infoOf } from "../flows/flows.ts";
import { RunGroup } from "../history/run-group.ts";
import type { Sliced } from "../history/slices.ts";
import { flowTimeline, periodTimeline } from "../history/timeline.ts";
import { jobMatcher } from "../jobs/job-matcher.ts";
import { lastRevisionAt } from "../watch/revision.ts";
import { SnapshotWalk } from "../watch/snapshot.ts";
import { WatchedRuns } from "../watch/watched-runs.ts";
import { isCurrentFailure } from "./latest-row.ts";
import { planRerun } from "./plan-rerun.ts";
import { rerunSpec } from "./rerun-job.ts";

const FLOW = job(100);
const [LOAD, MERGE] = [elementId(FLOW, 0), elementId(FLOW, 1)];
const THREE = { array: { count: 3, maxParallel: 0, items: [], only: [] } };

/** The flow `load`, then `merge`, in which `load` has exited with the codes. */
class Pipeline extends TestCluster {
  constructor(load: Partial<JobSpec>, codes: readonly number[], featureLevel = FEATURE_LEVEL) {
    super({ nodes: 1, featureLevel });
    const after = [{ job: "load", when: "success" } as const];
    const jobs = [
      { name: "load", spec: specWith({ ...load, name: "load" }) },
      { name: "merge", spec: specWith({ name: "merge", after }) },
    ];
    const bound = bindFlow({ flowId: FLOW, name: "etl", jobs });
    if (!bound.ok) throw new Error("the flow is valid");
    this.run({ kind: "submit-flow", flow: bound.value, mayUseAll: false });
    for (const [i, code] of codes.entries())
      this.exit(load.array ? elementId(LOAD, i) : LOAD, code);
  }

  stored = (id: JobId): Job => this.state.jobs.get(id) ?? expect.unreachable();
  flow = (id = FLOW) => flowById(this.state, id) ?? expect.unreachable();

  exit(jobId: JobId, exitCode: number, millis = 0): void {
    const assignment = { jobId, number: 1, nodeId: this.node(1).id, cause: "first" } as const;
    this.change({ kind: "assign-attempts", assignments: [assignment] });
    const attempt = this.state.attemptsOf(jobId)[0] ?? expect.unreachable();
    const startedAt = this.now;
    this.wait(millis);
    this.reportAttempt(attempt, { end: "exited", exitCode, startedAt, finishedAt: this.now });
  }

  rerun(rerunOf: JobId, number: number, principal = "user/alice"): void {
    const spec = rerunSpec(this.state, this.stored(rerunOf), { onlyFailed: true, after: [] });
    const jobs = [{ jobId: job(number), rerunOf, spec: encodeSpec(spec) }];
    this.change({ kind: "submit-jobs", jobs }, { principal });
  }

  rerunFailed(newFlowId: JobId) {
    const request = { onlyFailed: true, fromSteps: [], onlyStep: "", definition: null };
    const plan = planRerun(this.state, this.flow(), { ...request, flowId: newFlowId });
    if (!plan.ok) throw new Error(plan.error.message);
    this.run({ kind: "submit-flow", flow: plan.value.flow, mayUseAll: false });
    return plan.value.flow.jobs;
  }

  latest(selection: Partial<ListJobsRequest>): readonly JobId[] {
    const request = ListJobsRequest.fromPartial({ ...selection, latestRuns: true });
    return [...this.state.newestFirst()]
      .filter(jobMatcher(this.state, request, () => true))
      .map(({ id }) => id);
  }
}

describe("after a step is rerun alone", () => {
  function repaired(level?: number): Pipeline {
    const cluster = new Pipeline({}, [1], level);
    cluster.rerun(LOAD, 1);
    cluster.exit(job(1), 0);
    return cluster;
  }

  test("its flow and its name select the rerun, and its id names it", () => {
    const cluster = repaired();

    expect(cluster.latest({ flow: FLOW })).toEqual([job(1), MERGE]);
    expect(cluster.latest({ name: "load" })).toEqual([job(1)]);
    expect(cluster.latest({ flow: FLOW, states: ["failed"] })).toEqual([]);
    expect(newerRun(cluster.state, cluster.stored(LOAD))?.id).toBe(job(1));
    expect(newerRun(cluster.state, cluster.stored(job(1)))).toBeUndefined();
  });

  test("the flow has failed until the steps after it have run too", () => {
    const cluster = repaired();
    const before = infoOf(cluster.state, cluster.flow());

    cluster.rerun(MERGE, 2);
    cluster.exit(job(2), 0);

    expect(before).toMatchObject({ state: "failed", counts: { completed: 1, skipped: 1 } });
    expect(infoOf(cluster.state, cluster.flow()).state).toBe("completed");
  });

  test("a rerun of the failed steps keeps it, and runs the steps after it", () => {
    const cluster = repaired();

    const jobs = cluster.rerunFailed(job(200));
    for (const { jobId } of jobs) cluster.exit(jobId, 0);

    expect(jobs.map(({ name }) => name)).toEqual(["merge"]);
    expect(cluster.stored(jobs[0]?.jobId ?? MERGE).state).toBe("completed");
    expect(infoOf(cluster.state, cluster.flow(job(200))).state).toBe("completed");
    expect(lastFlow(cluster.state, cluster.flow()).id).toBe(job(200));
  });
});

test("another user's rerun replaces nothing", () => {
  const cluster = new Pipeline({}, [1]);

  cluster.rerun(LOAD, 1, "user/bob");

  expect(cluster.latest({ name: "load" })).toEqual([job(1), LOAD]);
  expect(cluster.latest({ flow: FLOW })).toEqual([MERGE, LOAD]);
});

describe("after one of two failed elements is rerun", () => {
  const AGAIN = elementId(job(1), 1);
  function repaired(): Pipeline {
    const cluster = new Pipeline(THREE, [0, 1, 1]);
    cluster.rerun(elementId(LOAD, 1), 1);
    cluster.exit(AGAIN, 0);
    return cluster;
  }

  test("the array has the latest run of each element", () => {
    const cluster = repaired();
    const elements = (...states: string[]) => cluster.latest({ flow: FLOW, array: job(1), states });

    expect(ownRuns(cluster.state, cluster.stored(LOAD))).toMatchObject({
      state: "failed",
      progress: { total: 3, completed: 2, failed: 1 },
    });
    expect(cluster.latest({ flow: FLOW, states: ["completed"] })).toEqual([job(1)]);
    expect(elements("completed")).toEqual([AGAIN, elementId(LOAD, 0)]);
    expect(originalFlow(cluster.state, cluster.stored(AGAIN))).toBe(FLOW);
    expect(elements("failed")).toEqual([elementId(LOAD, 2)]);
    expect(newerRun(cluster.state, cluster.stored(elementId(LOAD, 1)))?.id).toBe(AGAIN);
    expect(newerRun(cluster.state, cluster.stored(elementId(LOAD, 2)))).toBeUndefined();
  });

  test("a rerun of the array's failed elements runs only the other", () => {
    const cluster = repaired();

    cluster.rerun(LOAD, 2);

    expect(specOf(cluster.stored(job(2)).spec).array?.only).toEqual([2]);
  });

  test("a rerun of the flow runs only the other, and passes on all three runs", () => {
    const [load, merge] = repaired().rerunFailed(job(200));
    const spec = (bytes = new Uint8Array()) => specOf(repaired().state.internSpec(bytes));

    expect(spec(load?.spec.slice()).array?.only).toEqual([2]);
    expect(spec(merge?.spec.slice()).after.map((one) => one.job)).toEqual([
      LOAD,
      job(1),
      `${load?.jobId}`,
    ]);
  });

  test("both elements count as flaky once they have completed", () => {
    const cluster = repaired();
    cluster.rerun(LOAD, 2);
    cluster.exit(elementId(job(2), 2), 0);
    const group = new RunGroup("load", "user/alice");

    for (const id of [elementId(LOAD, 0), AGAIN, elementId(job(2), 2)]) {
      group.addJob(cluster.state, cluster.stored(id));
    }

    expect(group.counts.flaky).toBe(2);
  });
});

describe("tables and timelines", () => {
  const ROWS = { jobs: true, nodes: false, events: false, jobId: null, latestRuns: true };
  const JOBS = { ...ROWS, wholeArrays: true, array: null };

  function whole<T>(work: Sliced<T>): T {
    for (let slice = work.next(); ; slice = work.next()) if (slice.done) return slice.value;
  }

  /** Elements 1 and 2 have failed, and a slow rerun of 1 has completed. */
  function repaired(): Pipeline {
    const cluster = new Pipeline(THREE, [0, 1, 1]);
    cluster.rerun(elementId(LOAD, 1), 1);
    cluster.exit(elementId(job(1), 1), 0, 9_000);
    return cluster;
  }

  test("a rerun changes the row of its original, and counts the elements that it keeps", () => {
    const { state, stored } = repaired();
    const runs = new WatchedRuns(state, JOBS);
    const origin = { flowId: FLOW, name: "etl", timezone: "" };

    expect([...runs.withAffected(new Set([job(1)]))]).toEqual([job(1), LOAD]);
    expect(runs.fields(stored(LOAD))).toEqual({ origin, newerRun: job(1) });
    expect(runs.fields(stored(job(1)))).toMatchObject({
      origin,
      state: "failed",
      elements: { total: 3, completed: 2, failed: 1 },
    });
    expect(new WatchedRuns(state, { ...JOBS, latestRuns: false }).fields(stored(LOAD))).toEqual({});
  });

  test("the steps of a partial rerun belong to the run that it continues", () => {
    const cluster = repaired();

    const [load] = cluster.rerunFailed(job(200));

    const fields = new WatchedRuns(cluster.state, JOBS).fields(cluster.stored(load?.jobId ?? LOAD));
    expect(fields.origin?.flowId).toBe(FLOW);
    expect(infoOf(cluster.state, cluster.flow()).newerRun).toBe(job(200));
  });

  test("a watch of an array starts with the latest run of each element", () => {
    const { state: view } = repaired();
    const filter = { ...ROWS, wholeArrays: false, array: job(1) };
    const revision = lastRevisionAt(view.appliedIndex);
    const runs = new WatchedRuns(view, filter);
    const source = {
      view,
      runs,
      contacts: new Map(),
      isDetailed: false,
      waitingFor: () => "",
      maySee: () => true,
    };

    const { kind } = new SnapshotWalk({ view, filter, finishedLimit: 0, revision }).next(
      source,
    ).message;

    expect(kind?.$case === "snapshot" && kind.value.jobs.map(({ id }) => id)).toEqual([
      elementId(LOAD, 2),
      elementId(job(1), 1),
      elementId(LOAD, 0),
    ]);
  });

  test("a failure counts once, and no longer when all of it has been rerun", () => {
    const cluster = repaired();
    const failures = () =>
      [LOAD, job(1), job(2)].filter((id) => {
        const found = cluster.state.jobs.get(id);
        return found && isCurrentFailure(cluster.state, found);
      });
    const before = failures();

    cluster.rerun(LOAD, 2);
    cluster.exit(elementId(job(2), 2), 0);

    expect([before, failures()]).toEqual([[job(1)], []]);
  });

  test("the timeline of a flow has the latest run of a step", () => {
    const cluster = new Pipeline({}, [1]);
    cluster.rerun(LOAD, 1);
    cluster.exit(job(1), 0, 9_000);

    const [load] = whole(flowTimeline(cluster.state, cluster.flow(), cluster.now)).rows;

    expect(load).toMatchObject({ jobId: job(1), state: "completed" });
    expect(load?.spans.at(-1)).toMatchObject({ kind: "running", failed: false });
  });

  test("the time until a rerun is no part of a run's duration", () => {
    const cluster = new Pipeline({}, [1]);
    cluster.wait(60_000);
    cluster.rerun(LOAD, 1);
    cluster.exit(job(1), 0, 9_000);

    expect(idleMillis(cluster.state, [job(1), LOAD].map(cluster.stored))).toBe(60_000);
  });

  test("an array is one row of a timeline, which names its slowest element", () => {
    const { state, flow, now } = repaired();
    const period = { since: 0, until: now + 1, now, limit: 0, buckets: 1, name: "", nodeId: "" };

    const [step] = whole(flowTimeline(state, flow(), now)).rows;
    const { rows } = whole(periodTimeline(state, { ...period, foldArrays: true }));
    const unfolded = whole(periodTimeline(state, period)).rows;

    expect(step).toMatchObject({ state: "failed", slowest: { jobId: elementId(job(1), 1) } });
    expect(rows.map(({ jobId }) => jobId).sort()).toEqual([LOAD, job(1)].sort());
    expect(rows.find(({ jobId }) => jobId === job(1))?.slowest).toEqual(step?.slowest);
    expect(unfolded.find(({ jobId }) => jobId === elementId(LOAD, 0))?.name).toEndWith("/0");
  });
});
