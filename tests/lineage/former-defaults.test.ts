import { expect, test } from "bun:test";
import { rerunJob } from "../../engine/api/reruns/rerun-job.ts";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { taskRequest } from "../../engine/executor/task-request.ts";
import { failStoppedWork } from "../../engine/leader/fail-stopped-work.ts";
import { assert } from "../../engine/lib/assert.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../engine/model/feature-level.ts";
import type { JobId } from "../../engine/model/ids.ts";
import { specToMessage } from "../../engine/model/wire/spec-message.ts";
import { definitionOf } from "../../engine/records/definition.ts";
import { putSchedule } from "../../engine/schedules/api/put-schedule.ts";
import { recordedChanges } from "../../engine/schedules/api/recorded-changes.ts";
import { renderJobs } from "../../engine/schedules/api/schedule-parameters.ts";
import { readSchedule } from "../../engine/schedules/documents/read-schedule.ts";
import { scheduleToMessage } from "../../engine/schedules/model/schedule-message.ts";
import { SCHEDULE_CHANGE } from "../../engine/schedules/state/changes/schedule-change.ts";
import { SCHEDULE, type Schedule } from "../../engine/schedules/state/schedule.ts";
import { scheduledSpecs } from "../../engine/schedules/state/start-run.ts";
import type { Attempt, Job } from "../../engine/state/cluster-state.ts";
import { specOf } from "../../engine/state/jobs/spec-of.ts";
import { job, node, nodeInfo, reportOf } from "../../engine/state/testing/test-cluster.ts";
import { PutScheduleRequest } from "../../proto/gen/nl/v1/schedules.ts";
import { ALICE, ApiCluster } from "./api-cluster.ts";

const STEP = { command: ["report"], network: "host" };
const REPORT = { every: "1h", ...STEP };
const CURSOR = { carry: true, result: { from: "stdout" } };

test.each([
  [["plain"], "", "plain"],
  [["plain"], "plain", "plain"],
  [["plain"], "docker", "auto"],
  [["unshare", "plain"], "", "auto"],
  [["unshare", "plain"], "plain", "auto"],
])(
  "with the drivers %j and a run by %j, the rise leaves driver: %s",
  async (drivers, ran, left) => {
    const nl = oldCluster(drivers);
    await put(nl, REPORT);
    if (ran !== "") fail(nl, ran);
    const { revision, updatedAt } = stored(nl);

    nl.upgrade();
    nl.reload();

    expect<unknown>(driversOf(stored(nl))).toEqual([left]);
    expect(stored(nl)).toMatchObject({ revision, updatedAt });
    expect(nl.state.records(SCHEDULE_CHANGE).size).toBe(0);
  },
);

test("runs with values and earlier definitions get the fields, and the next apply shows them", async () => {
  const nl = oldCluster(["plain"]);
  const parameters = [{ name: "day", default: "1" }];
  const file = { every: "1h", parameters, jobs: { a: STEP }, finally: { b: STEP } };
  await put(nl, { ...file, every: "2h" });
  await put(nl, file);

  nl.upgrade();

  const { jobs } = value(await renderJobs({ name: "a", source: stored(nl).source }, { day: "2" }));
  expect(jobs.map(({ spec }) => spec?.driver)).toEqual(["plain", "plain"]);
  const [change] = nl.state.records(SCHEDULE_CHANGE).values();
  expect(change?.before && driversOf(change.before)).toEqual(["plain", "plain"]);
  expect((await put(nl, file, true)).fields).toEqual(
    ["jobs.a", "finally.b"].flatMap((step) => [`${step}.driver`, `${step}.kill_mode`]),
  );
});

test.each<[string, object]>([
  ["a bare step", {}],
  ["artifacts", { artifacts: ["a.csv"] }],
  ["a text cursor", { carry: true, result: { from: "stdout", format: "text" } }],
  ["all_nodes", { array: { all_nodes: true } }],
  ["outputs", { outputs: "required" }],
  ["here", { here: "/srv", machine: "desk" }],
])("with %s, the source renders to the stored jobs, and an undo is accepted", async (_, fields) => {
  const nl = oldCluster(["plain"]);
  const parameters = [{ name: "day", default: "1" }];
  const file = { every: "1h", parameters, jobs: { a: { ...STEP, ...fields } } };
  await put(nl, { ...file, every: "2h" });
  await put(nl, file);
  nl.upgrade();
  const { source, jobs } = stored(nl);
  const [change] = value(recordedChanges(nl.context, ALICE, "report"));
  const undo = { schedule: change?.before?.definition, restores: 1, clientLevel: FEATURE_LEVEL };

  const rendered = value(await renderJobs({ name: "report", source }, {}));
  const undone = value(await putSchedule(nl.context, ALICE, PutScheduleRequest.fromPartial(undo)));

  const specs = scheduledSpecs(jobs).map(({ spec }) => definitionOf(specToMessage(spec)));
  expect<unknown>(rendered.jobs.map(({ spec }) => spec && definitionOf(spec))).toEqual(specs);
  expect(undone.fields).toEqual(["every"]);
});

test("the rerun of an earlier run gets the fields, and can itself be rerun", async () => {
  const nl = oldCluster(["plain"]);
  await put(nl, REPORT);
  const first = fail(nl, "plain");
  nl.upgrade();
  const rerun = (jobId: JobId, newJobId: JobId) =>
    rerunJob(nl.context, ALICE, { jobId, newJobId, onlyFailed: false, spec: undefined });

  value(await rerun(first, job(2)));
  nl.apply({ kind: "cancel-job", jobId: job(2) });
  value(await rerun(job(2), job(3)));

  expect(specOf((nl.state.jobs.get(job(3)) as Job).spec).driver).toBe("plain");
});

test.each([
  ["plain", true],
  ["docker", false],
])("a job that began with %s before the rise may stay unconfined: %p", async (ran, expected) => {
  const nl = oldCluster(["landlock", "plain"]);
  await put(nl, REPORT);
  const attempt = nl.state.attemptsOf(fail(nl, ran))[0] as Attempt;

  nl.upgrade();

  const request = taskRequest(nl.state, attempt, { clusterId: "c1", specOf });
  expect(request?.mayBeUnconfined === true).toBe(expected);
});

test.each([
  [{}, undefined],
  [CURSOR, "null-cursor"],
  [{ empty_on_exit: 99 }, undefined],
  [{ empty_on_exit: 99, retries: 2 }, "empty-retry"],
  [{ ...CURSOR, empty_on_exit: 99, retries: 2 }, "null-cursor"],
  [{ ...CURSOR, accept: ["quiet-need"] }, "null-cursor,quiet-need"],
])("after the rise, a schedule with %j accepts %s", async (fields, accept) => {
  const nl = oldCluster(["plain"]);
  await put(nl, { ...REPORT, ...fields });

  nl.upgrade();

  expect(stored(nl).accept).toBe(accept);
});

test("a job that began before the rise may still leave a background process", async () => {
  const nl = oldCluster(["plain"]);
  await put(nl, REPORT);
  const attempt = nl.state.attemptsOf(fail(nl, "plain"))[0] as Attempt;
  const report = reportOf(attempt, { end: "exited", exitCode: 0, killedProcesses: "1 (redis)" });

  nl.upgrade();
  nl.apply({ kind: "register-node", node: nodeInfo(1, { featureLevel: FEATURE_LEVEL }) });

  expect(failStoppedWork(nl.state, report).exitCode).toBe(0);
});

function oldCluster(drivers: readonly string[]): ApiCluster {
  const nl = new ApiCluster(OLDEST_LEVEL);
  nl.apply({ kind: "register-node", node: nodeInfo(1, { drivers, featureLevel: OLDEST_LEVEL }) });
  return nl;
}

async function put(nl: ApiCluster, file: object, dryRun = false) {
  const find = () => Promise.reject(new Error("no step uses a template"));
  const schedule = scheduleToMessage(
    value(await readSchedule("report", file, { written: () => null, find })),
  );
  const request = PutScheduleRequest.fromPartial({ schedule, dryRun, clientLevel: OLDEST_LEVEL });
  return value(await putSchedule(nl.context, ALICE, request));
}

const stored = (nl: ApiCluster): Schedule => nl.state.records(SCHEDULE).get("report") as Schedule;

const driversOf = ({ jobs }: Schedule) => scheduledSpecs(jobs).map(({ spec }) => spec.driver);

/** Starts the next run, which fails on that driver. */
function fail(nl: ApiCluster, driver: string): JobId {
  const { id: name, revision, nextAt: instant } = stored(nl);
  assert(instant !== null, "the schedule has a next time");
  const jobId = job(1);
  nl.wait(instant - nl.now);
  const ids = { jobIds: [jobId], flowId: jobId, mayChangeAny: false };
  const times = { instant, nextAt: null, missedAt: null };
  nl.apply({ kind: "fire-schedule", name, revision, cause: "due", ...times, ...ids });
  const assignments = [{ jobId, number: 1, nodeId: node(1), cause: "first" } as const];
  nl.apply({ kind: "assign-attempts", assignments });
  const attempt = nl.state.attemptsOf(jobId)[0] as Attempt;
  const reports = [reportOf(attempt, { end: "exited", exitCode: 1, driver })];
  nl.apply({ kind: "report-attempts", reports });
  return jobId;
}
