import { heapSize } from "bun:jsc";
import { expect, test } from "bun:test";
import { confirmBudget } from "../../engine/api/cluster/confirm-budget.ts";
import { rejectWorker } from "../../engine/api/pipeline/memory-admission.ts";
import { propose } from "../../engine/api/pipeline/propose.ts";
import { assert } from "../../engine/lib/assert.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../engine/model/feature-level.ts";
import { NOBODY, type UnixMillis } from "../../engine/model/ids.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { overrideLimits } from "../../engine/model/limits.ts";
import { bunRandom } from "../../engine/node/bun-platform.ts";
import { SCHEDULE, type ScheduleSpec } from "../../engine/schedules/state/schedule.ts";
import type { Job } from "../../engine/state/cluster-state.ts";
import type { CommandBody } from "../../engine/state/command.ts";
import { bindFlow } from "../../engine/state/flows/bind-flow.ts";
import { encodeSpec } from "../../engine/state/jobs/spec-codec.ts";
import { specOf } from "../../engine/state/jobs/spec-of.ts";
import { memoryBudget } from "../../engine/state/memory/memory-budget.ts";
import {
  job,
  node,
  nodeInfo,
  reportOf,
  specWith,
} from "../../engine/state/testing/test-cluster.ts";
import { putNightly } from "../../engine/state/testing/test-schedule.ts";
import { runsTier } from "../support/tier.ts";
import { ALICE, ApiCluster } from "./api-cluster.ts";
import { Leader } from "./weeks/leader.ts";

const MINUTE = 60_000;
const MIB = 1024 ** 2;
/** Every server then has the smallest budget. */
const TINY = { reservedMemoryBytes: 2 ** 40, smallestBudgetBytes: 400_000, runRecords: 10 };

/** A job of this name never starts. */
const WAITS = "waits";

const NEW_WORKER = { role: "worker", storeId: "new" } as const;

const range = (first: number, count: number) => Array.from({ length: count }, (_, i) => first + i);

const batch = (numbers: readonly number[], change: Partial<JobSpec> = {}): CommandBody => ({
  kind: "submit-jobs",
  jobs: numbers.map((number) => ({ jobId: job(number), spec: encodeSpec(specWith(change)) })),
});

/** One server of 512 MiB with the real API and duties. */
class SmallCluster extends ApiCluster {
  readonly leader = new Leader(this, bunRandom());
  /** The jobs that `pass` leaves unfinished. */
  isSlow: (one: Job) => boolean = () => false;

  constructor(featureLevel = FEATURE_LEVEL) {
    super(featureLevel);
    const small = nodeInfo(1, { memoryBytes: 512 * MIB, featureLevel });
    this.apply({ kind: "register-node", node: small });
    this.onFacts = (facts) => this.leader.onFacts(facts);
    this.pass(0);
  }

  get used(): number {
    return this.state.storedBytes / (memoryBudget(this.state)?.bytes ?? 0);
  }

  addSchedule(name: string, change: Partial<ScheduleSpec>): void {
    const nextAt = (this.now + MINUTE) as UnixMillis;
    this.apply({ ...putNightly({ startsAt: this.now, ...change }), name, nextAt });
  }

  /** Lets the duties act, and then completes the jobs that may start. */
  pass(millis: number): void {
    this.wait(millis);
    for (const _ of this.leader.turns());
    const assignments = [...this.state.ready(this.now)]
      .filter((one) => !this.isSlow(one) && specOf(one.spec).name !== WAITS)
      .filter((one) => this.leader.memory?.mayStart(one))
      .map(({ id }) => ({ jobId: id, number: 1, nodeId: node(1), cause: "first" }) as const);
    if (assignments.length === 0) return;
    this.apply({ kind: "assign-attempts", assignments });
    const end = { end: "exited", exitCode: 0, startedAt: this.now, finishedAt: this.now } as const;
    const reports = this.state.liveAttempts(node(1)).map((attempt) => reportOf(attempt, end));
    this.apply({ kind: "report-attempts", reports });
  }

  /** The number of accepted jobs, or the error for the whole command. */
  async submit(body: CommandBody): Promise<number | string> {
    const applied = await propose(this.context, ALICE, body);
    if (applied.ok) return applied.value.outcomes.filter(({ kind }) => kind === "ok").length;
    assert(applied.error.kind === "rejected", "only the API rejects a command here");
    return applied.error.error.message;
  }
}

test(
  "ten schedules run every minute within the budget, and what one keeps stays",
  () => {
    const isWeek = runsTier("release");
    using _ = overrideLimits(isWeek ? {} : TINY);
    const [minutes, keepRuns] = isWeek ? [7 * 24 * 60, 5_000] : [60, 30];
    Bun.gc(true);
    const heapBefore = heapSize();
    const nl = new SmallCluster();
    for (const i of range(0, 10)) nl.addSchedule(`s${i}`, i === 0 ? { keepRuns } : {});
    let [mostUsed, runs] = [0, 0];

    for (const _ of range(0, minutes)) {
      nl.pass(MINUTE);
      runs += Iterator.from(nl.state.newestFirst())
        .take(10)
        .filter((one) => one.submittedAt > nl.now - 1_000)
        .toArray().length;
      mostUsed = Math.max(mostUsed, nl.used);
    }

    const kept = [...nl.state.records(SCHEDULE).values()].map(
      (schedule) => nl.state.scheduledJobs(schedule).byTime.size,
    );
    expect(runs).toBe(10 * minutes);
    expect(mostUsed).toBeWithin(0.85, 1);
    expect(kept[0]).toBeGreaterThanOrEqual(keepRuns);
    expect(Math.min(...kept)).toBeGreaterThanOrEqual(3);
    Bun.gc(true);
    if (isWeek) expect(heapSize() - heapBefore).toBeLessThan(1.1 * 128 * MIB);
  },
  runsTier("release") ? 900_000 : undefined,
);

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

test("the elements of a fast array wait for the deletion of earlier ones", () => {
  using _ = overrideLimits(TINY);
  const nl = new SmallCluster();
  const array = { count: 1_500, maxParallel: 10, items: [], only: [] };
  nl.apply(batch([1], { array }));
  let mostUsed = 0;

  for (let turn = 0; turn < 20_000 && nl.state.jobs.get(job(1))?.state !== "completed"; turn++) {
    nl.pass(100);
    mostUsed = Math.max(mostUsed, nl.used);
  }

  expect(nl.state.jobs.get(job(1))?.state).toBe("completed");
  expect(mostUsed).toBeLessThan(1.1);
});

/** Waiting jobs bring the cluster above the share at which it deletes. */
async function fillAndWait(nl: SmallCluster): Promise<void> {
  for (const i of range(1, 3)) await nl.submit(batch(range(1_000 * i, 300), { name: WAITS }));
  for (const _ of range(0, 6)) nl.pass(MINUTE);
}

test("a full queue deletes no element of a small array until the array has ended", async () => {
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
  const hint = () => nl.context.memory.reject(nl.state, 1);
  expect(await nl.submit(batch([501]))).toContain("memory budget");
  expect(hint()).toMatchObject({ remedy: expect.stringMatching(/^run nl cluster confirm-budget/) });
  await confirmBudget(nl.context, ALICE, {});
  expect(hint()).toMatchObject({ remedy: expect.stringMatching(/^try again in a few minutes/) });
  for (const _ of range(0, 10)) nl.pass(MINUTE);

  expect(nl.used).toBeWithin(0.8, 0.9);
  expect(await nl.submit(batch([501]))).toBe(1);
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
