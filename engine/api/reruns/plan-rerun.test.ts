import { describe, expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { jobInputs } from "../../scheduler/inputs/job-inputs.ts";
import { lostWork } from "../../scheduler/inputs/lost-work.ts";
import { planBackfillRun } from "../../schedules/api/reruns/plan-backfill-run.ts";
import { BACKFILL } from "../../schedules/state/backfill.ts";
import { storedRunsAt } from "../../schedules/state/legacy/stored-runs.ts";
import { SCHEDULE } from "../../schedules/state/schedule.ts";
import { firingIds } from "../../schedules/state/start-run.ts";
import type { Job } from "../../state/cluster-state.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { flowState } from "../../state/lineage/flow-outcome.ts";
import { ownRuns } from "../../state/lineage/latest-runs.ts";
import { job, specWith } from "../../state/testing/test-cluster.ts";
import { minute, putNightly, scheduledJob } from "../../state/testing/test-schedule.ts";
import { value } from "../testing/live-cluster.ts";
import { rejectMissingFiles } from "./kept-files.ts";
import { RerunCluster } from "./testing/rerun-cluster.ts";

const step = (name: string, after = "", change: Partial<JobSpec> = {}): JobSpec =>
  specWith({
    name,
    artifacts: ["out"],
    after: after === "" ? [] : [{ job: after, when: "success" }],
    ...change,
  });

const [A, B, C] = [step("a"), step("b", "a"), step("c", "b")];

function failedAt(name: string, file = [A, B, C]): RerunCluster {
  const cluster = new RerunCluster(FEATURE_LEVEL);
  cluster.submitFile(file);
  cluster.runJobs((one) => one === `${name}/0`);
  return cluster;
}

test("a new upload changes no step, and the plan marks the work that it keeps", () => {
  const uploaded = (hash: string) => [A, B, C].map((one) => ({ ...one, upload: hash.repeat(64) }));

  const plan = failedAt("b", uploaded("1")).plan({ onlyFailed: true, file: uploaded("2") });

  expect(value(plan).steps).toEqual([
    { name: "a", action: "keep", reason: "", olderUpload: true },
    { name: "b", action: "run", reason: "failed", olderUpload: false },
    { name: "c", action: "run", reason: "after b", olderUpload: false },
  ]);
});

test("a full rerun after a fix runs the fixed definition", () => {
  const cluster = failedAt("b");
  cluster.rerun({ onlyFailed: true, file: [A, { ...B, command: ["fixed"] }, C] });
  cluster.runJobs();

  cluster.rerun({});

  const jobs = cluster.flow.jobs.flatMap(({ jobId }) => cluster.state.jobs.get(jobId) ?? []);
  expect(jobs.map(({ spec }) => specOf(spec).command[0])).toEqual(["true", "fixed", "true"]);
});

test("a flow is resumed twice after a run in the middle of a step's reruns is removed", () => {
  const cluster = failedAt("b", [A, B]);
  const spec = encodeSpec(A);
  const first = { jobId: job(50), rerunOf: elementId(cluster.flowId, 0), spec };
  cluster.run({ kind: "submit-jobs", jobs: [first] });
  cluster.run({ kind: "submit-jobs", jobs: [{ jobId: job(51), rerunOf: job(50), spec }] });
  cluster.runJobs();
  cluster.run({ kind: "remove-job", jobId: job(50) });

  value(cluster.rerun({ onlyFailed: true }));
  cluster.runJobs();
  const plan = value(cluster.plan({ fromSteps: ["a"] }));

  expect(plan.wanted[1]?.definition?.after).toEqual(B.after);
});

test("a flow stays failed until the steps after a step that ran alone have run", () => {
  const cluster = failedAt("b");
  cluster.rerun({ onlyStep: "b" });
  cluster.runJobs();
  expect(flowState(cluster.state, cluster.flow)).toBe("failed");

  expect([...value(cluster.rerun({ onlyFailed: true })).keys()]).toEqual(["c"]);
  cluster.runJobs();

  expect(flowState(cluster.state, cluster.flow)).toBe("completed");
});

test.each([
  [{ onlyStep: "d" }, "flow etl has no step d"],
  [{ fromSteps: ["b"], file: [A] }, "flow etl has no step b"],
  [{ fromSteps: ["c"] }, "step c needs the success of b, which failed"],
  [{ onlyStep: "e", file: [step("d"), step("e", "d")] }, "step e depends on d, which has not run"],
])("rejects %j with its cause", (request, cause) => {
  expect(failedAt("b").plan(request)).toMatchObject({
    error: { message: expect.stringContaining(cause) },
  });
});

test("names the first step whose files must be created again", () => {
  const cluster = failedAt(
    "c",
    [A, B, C].map((one) => ({ ...one, result: "r.json" })),
  );
  for (const { jobId } of cluster.flow.jobs.slice(0, 2)) cluster.run({ kind: "remove-job", jobId });
  const situation = { view: cluster.state, now: cluster.now, suspects: new Set<never>() };

  const check = rejectMissingFiles(situation, value(cluster.plan({ onlyFailed: true })));

  expect(check.next().value).toMatchObject({
    message: expect.stringContaining("steps a, b"),
    hint: expect.stringMatching(/with --from-step a$/),
  });
});

test("apply rejects a partial rerun whose spec lacks an edge of its graph", () => {
  const cluster = failedAt("c");
  const { flow } = value(cluster.plan({ onlyFailed: true }));
  const jobs = flow.jobs.map((one) => ({ ...one, spec: encodeSpec(step("c")) }));

  const outcome = cluster.run({ kind: "submit-flow", flow: { ...flow, jobs }, mayUseAll: false });

  expect(outcome).toMatchObject({ rejection: { kind: "missing-dependency", after: "b" } });
  expect(cluster.state.jobs.size).toBe(3);
});

describe("the run of a schedule", () => {
  function scheduled(times: readonly number[], fails = "") {
    const cluster = new RerunCluster(FEATURE_LEVEL);
    cluster.run(putNightly({ jobs: [A, B, C].map(scheduledJob) }));
    const schedule = cluster.state.records(SCHEDULE).get("nightly") ?? expect.unreachable();
    const { id: name, revision } = schedule;
    for (const time of times) {
      const flowId = job(100 + time);
      const ids = { flowId, jobIds: firingIds(flowId, 3), mayChangeAny: false };
      const instant = { instant: minute(time), nextAt: minute(time + 1), missedAt: null };
      cluster.run({ kind: "fire-schedule", name, revision, cause: "due", ...instant, ...ids });
      cluster.runJobs((one) => one === fails);
      cluster.flowId = flowId;
    }
    return { cluster, schedule };
  }

  test("completes with the steps that a rerun adds, and without those that it removes", () => {
    const { cluster, schedule } = scheduled([1], "b/0");

    cluster.rerun({ onlyFailed: true, file: [A, step("d", "a")] });
    cluster.runJobs();

    const runs = storedRunsAt(cluster.state, schedule, minute(1));
    expect(runs.map(({ state }) => state)).toEqual(["completed"]);
    expect(runs[0]?.jobs.map(({ spec }) => specOf(spec).name)).toEqual(["a", "d"]);
  });

  test("has a step rerun once by a backfill, next to the runs of other times", () => {
    const { cluster, schedule } = scheduled([1, 2]);
    const { id: name, revision, when, timezone, startsAt } = schedule;
    const range = { from: minute(1), to: minute(2), total: 2, maxParallel: 2, rerun: true };
    const steps = { backfillId: "b1", fromStep: "", onlyStep: "b" };
    const plan = { when, timezone, startsAt, ...range, ...steps };
    cluster.run({ kind: "start-backfill", name, revision, plan });
    const commands = [1, 1, 2].map((time, i) => {
      const at = minute(time);
      const rerun = planBackfillRun(cluster.state, schedule, {
        ...steps,
        at,
        flowId: job(200 + i),
      });
      const nextAt = time === 1 ? minute(2) : null;
      return {
        kind: "backfill-steps",
        name,
        backfillId: "b1",
        instant: at,
        nextAt,
        rerun,
      } as const;
    });

    for (const command of commands) cluster.run(command);

    expect(cluster.state.jobs.size).toBe(8);
    expect(cluster.state.records(BACKFILL).get(name)?.running).toHaveLength(2);
    expect([...cluster.runJobs()]).toEqual(["b/0"]);
  });
});

test("the join after a false condition counts as left out, and can run alone", () => {
  const cluster = new RerunCluster(FEATURE_LEVEL);
  const joined = ["load", "otherwise"].map((job) => ({ job, when: "not_failed" }) as const);
  cluster.submitFile([
    specWith({ name: "check", allowFailure: true }),
    specWith({ name: "load", after: [{ job: "check", when: "success" }] }),
    specWith({ name: "otherwise", after: [{ job: "check", when: "failure" }] }),
    specWith({ name: "join", after: joined }),
  ]);
  cluster.runJobs(() => true);
  cluster.rerun({ onlyStep: "otherwise" });
  cluster.runJobs();
  const before = flowState(cluster.state, cluster.flow);

  cluster.rerun({ onlyStep: "join" });

  expect([before, ...cluster.runJobs()]).toEqual(["failed", "join/0"]);
  expect(flowState(cluster.state, cluster.flow)).toBe("completed");
});

describe("after a full rerun, the earlier flow keeps its own inputs", () => {
  const named = (cluster: RerunCluster, name: string): Job =>
    cluster.state.jobs.get(cluster.flow.jobs.find((one) => one.name === name)?.jobId ?? job(0)) ??
    expect.unreachable();
  const sources = (cluster: RerunCluster, name: string) =>
    jobInputs(cluster.state, named(cluster, name)).flatMap(({ runs }) => runs.map(({ id }) => id));

  function rerunInFull(cluster: RerunCluster): void {
    const { flowId } = cluster;
    cluster.rerun({});
    cluster.runJobs();
    cluster.flowId = flowId;
  }

  test("for a step that has not started", () => {
    const cluster = failedAt("", [A, { ...B, held: true }]);

    rerunInFull(cluster);

    expect(sources(cluster, "b")).toEqual([named(cluster, "a").id]);
  });

  test("and recomputes them if they are lost", () => {
    const cluster = failedAt("", [A, { ...B, held: true }]);
    rerunInFull(cluster);
    const { id } = named(cluster, "a");
    const lost = new Set(cluster.state.attemptsOf(id));

    const work = lostWork(cluster.state, { waiting: [named(cluster, "b")], lost });

    expect(work.map(({ rerunOf }) => rerunOf)).toEqual([id]);
  });

  test("for a step that is rerun", () => {
    const cluster = failedAt("b");
    rerunInFull(cluster);

    cluster.rerun({ onlyFailed: true });

    expect(sources(cluster, "b")).toEqual([named(cluster, "a").id]);
  });

  test("for the elements that are kept", () => {
    const array = { count: 2, maxParallel: 0, items: [], only: [] };
    const cluster = failedAt("a", [{ ...A, array }, B]);
    const first = named(cluster, "a").id;
    rerunInFull(cluster);

    cluster.rerun({ onlyFailed: true });

    expect(sources(cluster, "b")).toEqual([first, named(cluster, "a").id]);
  });
});

test.each([
  ["another item replaces no element", "q", 1],
  ["the same item replaces its element", "l", 2],
])("the rerun of an element with %s", (_, item, expected) => {
  const cluster = new RerunCluster(FEATURE_LEVEL);
  const listed = { count: 2, maxParallel: 0, itemsFrom: job(9) };
  const spec = (items: readonly string[], only: readonly number[]) =>
    encodeSpec(step("part", "", { array: { ...listed, items, only } }));
  const jobs = [
    { jobId: job(1), spec: spec(["k", "l"], []) },
    { jobId: job(2), spec: spec(["p", item], [1]), rerunOf: job(1) },
    { jobId: job(3), spec: encodeSpec(step("merge", job(1))) },
  ];
  for (const one of jobs) cluster.run({ kind: "submit-jobs", jobs: [one] });
  cluster.runJobs();

  const [input] = jobInputs(cluster.state, cluster.job(3));

  expect(input?.parts[1]?.jobId).toBe(elementId(job(expected), 1));
  expect(ownRuns(cluster.state, cluster.job(1)).runWith(1).id).toBe(job(expected));
});

describe("an array that keeps its items", () => {
  function reasons(failing: string, rerunsList: boolean, request = {}): readonly string[] {
    const array = { count: 2, maxParallel: 0, items: ["p", "q"], only: [], itemsFrom: "a" };
    const cluster = failedAt(failing, [{ ...A, result: "list.json" }, { ...B, array }, C]);
    const list = cluster.state.jobs.get(cluster.flow.jobs[0]?.jobId ?? job(0));
    if (rerunsList && list !== undefined) {
      const again = { jobId: job(90), spec: encodeSpec(specOf(list.spec)), rerunOf: list.id };
      cluster.run({ kind: "submit-jobs", jobs: [again] });
      cluster.runJobs();
    }
    return value(cluster.plan({ onlyFailed: true, ...request })).steps.map(({ reason }) => reason);
  }

  test("is marked if its list has run again, and only a later step runs", () => {
    const request = { onlyFailed: false, onlyStep: "c" };

    expect(reasons("c", true, request)[1]).toBe("keeps the items of an earlier run of a");
  });

  test.each(["b", "c"])("runs again if its list has, and %s failed", (failing) => {
    expect(reasons(failing, true)[1]).toBe("a has run again since");
  });

  test("is not marked if its list is current, or is read again", () => {
    expect(reasons("c", false)[1]).toBe("");
    expect(reasons("b", true, { fromSteps: ["b"] })[1]).toBe("selected");
  });
});

const shell = (env: JobSpec["env"], listed: string): Partial<JobSpec> => ({
  here: "/srv",
  env,
  labels: listed === "" ? {} : { "nl.from-caller": listed },
});

test.each([
  ["another PATH", shell({ PATH: "a" }, "PATH"), shell({ PATH: "b" }, "PATH"), false],
  ["a new LANG", shell({ PATH: "a" }, "PATH"), shell({ PATH: "a", LANG: "C" }, "LANG,PATH"), false],
  ["a run of 1.0.0", shell({ PATH: "a", TZ: "x" }, ""), shell({ PATH: "b" }, "PATH"), false],
  ["a written PATH", shell({ PATH: "a" }, "PATH"), shell({ PATH: "b" }, ""), true],
  ["a removed TZ", shell({ PATH: "a", TZ: "x" }, "PATH"), shell({ PATH: "a" }, "PATH"), true],
  ["values that no client took", shell({ TZ: "x" }, ""), shell({}, ""), true],
])("only written values change a step with here: %s", (_, before, after, isChanged) => {
  const cluster = new RerunCluster(FEATURE_LEVEL);
  cluster.submitFile([step("load", "", before), step("check", "load")]);
  cluster.runJobs((name) => name === "check/0");

  const file = [step("load", "", after), step("check", "load")];
  const runs = value(cluster.rerun({ onlyFailed: true, file }));

  expect(runs.has("load")).toBe(isChanged);
});
