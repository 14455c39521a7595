import { expect, test } from "bun:test";
import { confirmBudget } from "../../engine/api/cluster/confirm-budget.ts";
import { rejectWorker } from "../../engine/api/pipeline/memory-admission.ts";
import { propose } from "../../engine/api/pipeline/propose.ts";
import { assert } from "../../engine/lib/assert.ts";
import { OLDEST_LEVEL } from "../../engine/model/feature-level.ts";
import { NOBODY } from "../../engine/model/ids.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { TEST_JOB_NAME } from "../../engine/model/jobs/test-job.ts";
import { overrideLimits } from "../../engine/model/limits.ts";
import { rejectOverBudget } from "../../engine/schedules/api/hooks/delivery-limits.ts";
import { RUN_HISTORY } from "../../engine/schedules/state/runs/run-history.ts";
import { SCHEDULE } from "../../engine/schedules/state/schedule.ts";
import type { CommandBody } from "../../engine/state/command.ts";
import { bindFlow } from "../../engine/state/flows/bind-flow.ts";
import { DELETED_FLOW } from "../../engine/state/flows/flow.ts";
import { encodeSpec } from "../../engine/state/jobs/spec-codec.ts";
import { job, nodeInfo, specWith } from "../../engine/state/testing/test-cluster.ts";
import { putNightly } from "../../engine/state/testing/test-schedule.ts";
import { ALICE } from "./api-cluster.ts";
import { MINUTE, runTenSchedules, SmallCluster, WAITS } from "./small-cluster.ts";

/** Every server then has the smallest budget. */
const TINY = { reservedMemoryBytes: 2 ** 40, smallestBudgetBytes: 400_000, runRecords: 10 };

const NEW_WORKER = { role: "worker", storeId: "new" } as const;

const range = (first: number, count: number) => Array.from({ length: count }, (_, i) => first + i);

const batch = (numbers: readonly number[], change: Partial<JobSpec> = {}): CommandBody => ({
  kind: "submit-jobs",
  jobs: numbers.map((number) => ({ jobId: job(number), spec: encodeSpec(specWith(change)) })),
});

test("ten schedules run every minute within the budget, and what one keeps stays", () => {
  using _ = overrideLimits(TINY);

  runTenSchedules(new SmallCluster(), 60, 30);
});

test("a full cluster accepts the jobs that fit, repeated ones and the runs of schedules", async () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  nl.addSchedule("s", {});

  const accepted = await nl.submit(batch(range(1, 300)));
  for (const number of range(301, 100)) await nl.submit(batch([number]));

  expect(accepted).toBeWithin(200, 300);
  expect(nl.used).toBeWithin(0.99, 1);
  expect(await nl.submit(batch([500]))).toStartWith("the cluster has reached its memory budget");
  expect(await nl.submit({ ...putNightly(), name: "new" })).toContain("memory budget");
  expect(await nl.submit(batch([1, 500, 2]))).toBe(2);
  nl.pass(MINUTE);
  expect(nl.state.finishedJobs.groups().map(({ source }) => source?.id)).toContain("s");
});

test("concurrent submissions do not all see the same free space", async () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  const { replica } = nl.context;
  const applyNow = replica.propose;
  replica.propose = (...words) => queueMicrotask(() => applyNow(...words));

  await Promise.all(range(0, 10).map((i) => nl.submit(batch(range(1 + 100 * i, 100)))));

  expect(nl.used).toBeWithin(0.8, 1);
});

const arrayOf = (number: number, count: number): CommandBody =>
  batch([number], { array: { count, maxParallel: 10, items: [], only: [] } });

/** Returns the largest use of the budget. */
function runArray(nl: SmallCluster, number: number): number {
  const isCompleted = (): boolean => nl.state.jobs.get(job(number))?.state === "completed";
  let mostUsed = 0;
  for (let turn = 0; turn < 20_000 && !isCompleted(); turn++) {
    nl.pass(1_000);
    mostUsed = Math.max(mostUsed, nl.used);
  }
  expect(isCompleted()).toBe(true);
  return mostUsed;
}

test.each([
  ["alone", 0],
  ["in the memory of finished jobs", 220],
])("a large array keeps every element while it runs, %s", async (_name, finishedCount) => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  if (finishedCount > 0) await nl.submit(batch(range(100, finishedCount)));
  nl.pass(0);
  expect(await nl.submit(arrayOf(1, 200))).toBe(1);
  nl.isSlow = ({ links }) => links?.array === job(1) && links.index === 199;

  for (const i of range(0, 60)) {
    await nl.submit(batch(range(1_000 + 20 * i, 20), { name: WAITS }));
    nl.pass(MINUTE);
  }

  expect(nl.used).toBeWithin(0.9, 1.1);
  expect(range(0, 200).filter((index) => !nl.state.element(job(1), index))).toEqual([]);
  nl.isSlow = () => false;
  runArray(nl, 1);
});

test("arrays are rejected if their elements do not fit together", async () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();

  expect(await nl.submit(arrayOf(1, 300))).toStartWith("arrays would have 300 further elements");
  expect(await nl.submit(arrayOf(1, 150))).toBe(1);
  expect(await nl.submit(arrayOf(1, 150))).toBe(1);
  expect(await nl.submit(arrayOf(2, 150))).toContain("do not fit the memory budget");
  nl.reload();
  expect(nl.state.tally.futureElements).toBe(140);
  runArray(nl, 1);

  expect(await nl.submit(arrayOf(2, 150))).toBe(1);
  nl.apply({ kind: "cancel-job", jobId: job(2) });
  expect(nl.state.tally.futureElements).toBe(0);
});

test("an array does not count on the memory of waiting jobs or kept runs", async () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  nl.addSchedule("s", { keepRuns: 50 });
  for (const _ of range(0, 50)) nl.pass(MINUTE);
  await nl.submit(batch(range(100, 100), { name: WAITS }));

  expect(await nl.submit(arrayOf(1, 130))).toContain("do not fit the memory budget");
  expect(await nl.submit(arrayOf(1, 60))).toBe(1);
});

test("an array that was never admitted loses elements rather than endanger the server", () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  nl.apply(arrayOf(1, 1_500));

  expect(runArray(nl, 1)).toBeLessThan(1.4);
});

/** Waiting jobs bring the cluster above the share at which it deletes. */
async function fillAndWait(nl: SmallCluster): Promise<void> {
  for (const i of range(1, 3)) await nl.submit(batch(range(1_000 * i, 300), { name: WAITS }));
  for (const _ of range(0, 6)) nl.pass(MINUTE);
}

test("a full queue deletes no element of an array until the array has ended", async () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  nl.apply(batch([1, 2]));
  nl.apply(batch([3], { array: { count: 5, maxParallel: 5, items: [], only: [] } }));
  nl.isSlow = ({ links }) => links?.array === job(3) && links.index === 0;
  const storedCount = () => range(0, 5).filter((index) => nl.state.element(job(3), index)).length;

  await fillAndWait(nl);
  expect([nl.state.jobs.has(job(1)), storedCount()]).toEqual([false, 5]);
  nl.isSlow = () => false;
  nl.pass(0);
  nl.pass(MINUTE);
  expect([nl.state.jobs.get(job(3))?.state, storedCount()]).toEqual(["completed", 5]);
  for (const _ of range(0, 6)) nl.pass(MINUTE);

  expect(storedCount()).toBe(0);
});

test("a full queue deletes no step of an unfinished flow, and arrays do not wait for that", async () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  const jobs = [1, 2].map((n) => ({ name: `s${n}`, jobId: job(n), spec: specWith({}) }));
  const flow = bindFlow({ flowId: job(100), name: "flow", jobs });
  assert(flow.ok, "the flow is valid");
  nl.apply({ kind: "submit-flow", flow: flow.value, mayUseAll: false });
  nl.apply(batch([3], { array: { count: 2, maxParallel: 2, items: [], only: [] } }));
  nl.addSchedule("s", { keepRuns: 20 });
  nl.isSlow = ({ id, links }) => id === job(2) || links?.array === job(3);

  await fillAndWait(nl);
  expect(nl.state.jobs.get(job(1))?.state).toBe("completed");
  expect(nl.used).toBeGreaterThan(1);
  nl.isSlow = ({ id }) => id === job(2);
  nl.pass(MINUTE);

  expect(nl.state.jobs.get(job(3))?.state).toBe("completed");
});

test("the kept runs of a removed schedule stay for the day in which it can return", async () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  nl.addSchedule("kept", { keepRuns: 20 });
  nl.addSchedule("other", {});
  for (const _ of range(0, 5)) nl.pass(MINUTE);
  for (const name of ["kept", "other"])
    nl.apply({ kind: "remove-schedule", name, mayChangeAny: true });
  const sizes = () => nl.state.finishedJobs.groups().map(({ source, size }) => [source?.id, size]);

  await fillAndWait(nl);
  expect(sizes().filter(([, size]) => size !== 0)).toEqual([["kept", 5]]);
  nl.pass(24 * 60 * MINUTE);
  nl.pass(MINUTE);

  expect(nl.state.counts.completed).toBe(0);
});

test("a cluster that is above its budget at the upgrade deletes nothing until it is confirmed", async () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster(OLDEST_LEVEL);
  nl.apply(batch(range(1, 500)));
  nl.pass(MINUTE);

  nl.upgrade();
  nl.pass(0);
  for (const _ of range(0, 5)) nl.pass(MINUTE);
  expect(nl.state.jobs.size).toBe(500);
  const hint = () => nl.context.memory.reject(nl.state, { bytes: 1, elements: 0 });
  expect(await nl.submit(batch([501]))).toContain("memory budget");
  expect(hint()).toMatchObject({ remedy: expect.stringMatching(/^run nl cluster confirm-budget/) });
  await confirmBudget(nl.context, ALICE, {});
  expect(hint()).toMatchObject({ remedy: expect.stringMatching(/^try again in a few minutes/) });
  for (const _ of range(0, 10)) nl.pass(MINUTE);

  expect(nl.used).toBeWithin(0.8, 0.9);
  expect(await nl.submit(batch([501]))).toBe(1);
});

test.each([
  ["has grown", true, [false, true, true]],
  ["awaits a confirmation", false, [false, true, false]],
])("a cluster that %s rejects deliveries far above its budget", (_name, hasGrown, expected) => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  nl.addSchedule("s", {});
  const schedule = nl.state.records(SCHEDULE).get("s");
  assert(schedule !== undefined, "the schedule exists");
  const isRejected = (): boolean => rejectOverBudget(nl.state, schedule) !== null;
  const answers: boolean[] = [];
  nl.apply({ kind: "confirm-budget", bytes: (hasGrown ? 1 : 2) * TINY.smallestBudgetBytes });
  nl.onFacts = () => {};

  nl.apply(batch(range(1, 300), { name: WAITS }));
  answers.push(isRejected());
  nl.apply(batch(range(1_000, 100), { name: WAITS }));
  nl.apply({
    kind: "start-delivery",
    name: "s",
    revision: schedule.revision,
    runId: job(5_000),
    body: new Uint8Array(),
    cause: "webhook",
  });
  answers.push(isRejected());
  nl.apply({ kind: "cancel-job", jobId: job(5_000) });
  answers.push(isRejected());

  expect(answers).toEqual(expected);
});

test("the results of deleted flows do not fill the budget", () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();

  for (const first of range(1, 60).map((i) => 100 * i)) {
    const jobs = range(first + 1, 20).map((n) => ({
      name: `s${n}`,
      jobId: job(n),
      spec: specWith(),
    }));
    const flow = bindFlow({ flowId: job(first), name: "flow", jobs });
    assert(flow.ok, "the flow is valid");
    nl.apply({ kind: "submit-flow", flow: flow.value, mayUseAll: false });
    nl.pass(2 * MINUTE);
  }

  expect(nl.used).toBeLessThan(1.05);
  const deleted = nl.state.records(DELETED_FLOW);
  expect(deleted.size).toBeWithin(3, 10);
  expect(deleted.has(job(100))).toBe(false);
});

test("a worker can join a full cluster, unless the workers alone would fill it", async () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  const addWorker = (number: number) =>
    nl.apply({
      kind: "register-node",
      node: nodeInfo(number, { peerId: NOBODY, roles: ["worker"] }),
    });
  await nl.submit(batch(range(1, 300)));

  addWorker(2);
  expect(rejectWorker(nl.state, NEW_WORKER)).toBeNull();
  addWorker(3);
  expect(rejectWorker(nl.state, NEW_WORKER)?.message).toStartWith("the cluster has 2 worker nodes");
});

async function fillWithWaitingJobs(nl: SmallCluster): Promise<void> {
  for (const number of range(1, 400)) await nl.submit(batch([number], { name: WAITS }));
}

test("a full cluster accepts only an operator's test of a node", async () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  await fillWithWaitingJobs(nl);
  const name = TEST_JOB_NAME;
  const principal = { kind: "user", name: "bob", role: "submitter" } as const;

  expect(await nl.submit(batch([500], { name }))).toBe(1);

  expect(await nl.submit(batch([501]))).toContain("memory budget");
  expect(await nl.submit(batch([502, 503], { name }))).toContain("memory budget");
  expect((await propose(nl.context, { ...ALICE, principal }, batch([504], { name }))).ok).toBe(
    false,
  );
});

test("a full cluster lets a secret be rotated, but not become large", async () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  const set = (name: string, bytes: number) => {
    const sealed = "x".repeat(bytes);
    return nl.submit({
      kind: "set-secret",
      name,
      sealed,
      sealedBy: "ca",
      users: [],
      mayChangeAny: true,
    });
  };
  await set("small", 100);
  await set("large", 20_000);
  await fillWithWaitingJobs(nl);

  expect(await set("large", 20_000)).toBe(1);
  expect(await set("small", 4_000)).toBe(1);
  expect(await set("small", 20_000)).toContain("memory budget");
});

test("the histories of removed schedules are deleted only near the budget", () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  const addAndRemove = (round: number): number => {
    const names = range(10 * round, 10).map((i) => `s${i}`);
    for (const name of names) nl.addSchedule(name, {});
    for (const _ of range(0, TINY.runRecords)) nl.pass(MINUTE);
    for (const name of names) nl.apply({ kind: "remove-schedule", name, mayChangeAny: true });
    const jobIds = [...nl.state.jobs.keys()];
    nl.apply({ kind: "collect-jobs", jobIds, rule: "request" });
    nl.pass(MINUTE);
    return nl.used;
  };

  addAndRemove(0);
  const keptAtFirst = nl.state.records(RUN_HISTORY).size;
  const used = range(1, 15).map(addAndRemove);

  expect(keptAtFirst).toBe(10);
  expect(Math.max(...used)).toBeLessThan(1);
});
