import { heapStats } from "bun:jsc";
import { expect, test } from "bun:test";
import { assert } from "../../../engine/lib/assert.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { CARRIED_BYTES_MAX } from "../../../engine/model/jobs/carried-result.ts";
import { overrideLimits } from "../../../engine/model/limits.ts";
import { backfillSchedule } from "../../../engine/schedules/api/backfill-schedule.ts";
import { removeSchedule, runSchedule } from "../../../engine/schedules/api/change-schedule.ts";
import { putSchedule } from "../../../engine/schedules/api/put-schedule.ts";
import { getSchedule } from "../../../engine/schedules/api/read-schedules.ts";
import { parseSchedule } from "../../../engine/schedules/documents/schedule-document.ts";
import { scheduleToMessage } from "../../../engine/schedules/model/schedule-message.ts";
import { CARRIED_VALUE } from "../../../engine/schedules/state/runs/carried-value.ts";
import type { Role } from "../../../engine/security/identity.ts";
import { encodeState } from "../../../engine/state/snapshot/state-walk.ts";
import { job, node, reportOf } from "../../../engine/state/testing/test-cluster.ts";
import {
  BackfillScheduleRequest,
  GetScheduleRequest,
  PutScheduleRequest,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { TEST_MILLIS } from "../../support/test-settings.ts";
import { ALICE, ApiCluster } from "../api-cluster.ts";
import { DAY, HOUR, MINUTE } from "../weeks/definition.ts";
import { Leader } from "../weeks/leader.ts";

const POLL = { every: "1m", run: "poll", result: "n.json", carry: true, empty_on_exit: 99 };
const EMPTY = 99;
const FAILED = 1;

/** The schedule `poll`, with the real duties of a leader. */
class Poll {
  readonly nl = new ApiCluster();
  readonly #leader = new Leader(this.nl, new SimRandom(1, "poll"));

  static async create(fields: object = {}): Promise<Poll> {
    const poll = new Poll();
    poll.nl.onFacts = (facts) => poll.#leader.onFacts(facts);
    await poll.put(fields);
    return poll;
  }

  /** Returns the kinds of the warnings. */
  async put(fields: object, owner = ALICE): Promise<readonly string[]> {
    const parsed = parseSchedule("poll", { ...POLL, ...fields });
    assert(parsed.ok, "the definition is valid");
    const schedule = scheduleToMessage(parsed.value);
    const request = PutScheduleRequest.fromPartial({ schedule, clientLevel: FEATURE_LEVEL });
    const put = await putSchedule(this.nl.context, owner, request);
    assert(put.ok, "the schedule is applied");
    return put.value.effects.map(({ kind }) => kind);
  }

  /** One run for each: a text is its result, and a number its exit code. */
  run(outcomes: readonly (string | number)[], everyMillis = MINUTE): void {
    const { nl } = this;
    for (const outcome of outcomes) {
      this.pass(everyMillis);
      const [ready] = nl.state.ready(nl.now);
      assert(ready !== undefined, "a run has started");
      const assignment = { jobId: ready.id, number: 1, nodeId: node(1), cause: "first" } as const;
      nl.apply({ kind: "assign-attempts", assignments: [assignment] });
      const exit =
        typeof outcome === "string"
          ? { exitCode: 0, carriedResult: outcome }
          : { exitCode: outcome };
      const facts = { end: "exited", startedAt: nl.now, finishedAt: nl.now, ...exit } as const;
      const reports = [...nl.state.liveAttempts(node(1))].map((one) => reportOf(one, facts));
      nl.apply({ kind: "report-attempts", reports });
    }
  }

  /** Up to a second after the next multiple of `millis` since the schedule began. */
  pass(millis: number): void {
    this.#until = (this.#until ?? this.nl.now + 1_000) + millis;
    this.nl.wait(this.#until - this.nl.now);
    Array.from(this.#leader.turns());
  }

  #until: number | undefined;

  async get(fields: Partial<GetScheduleRequest> = {}, caller = ALICE) {
    const request = GetScheduleRequest.fromPartial({ name: "poll", ...fields });
    const read = await getSchedule(this.nl.context, caller, request);
    assert(read.ok && read.value.schedule !== undefined, "the schedule exists");
    return { ...read.value.schedule, removalEffects: read.value.removalEffects };
  }
}

const user = (name: string, role: Role) => ({
  ...ALICE,
  principal: { kind: "user", name, role } as const,
});

test("the value is shown to those who may read the output, and set by those who may use -p", async () => {
  const poll = await Poll.create();
  poll.run(['"hunter2"', '"hunter3"']);

  for (const role of ["viewer", "submitter", "operator"] as const) {
    const caller = user("bea", role);
    const request = { name: "poll", jobId: job(1), parameters: {}, previousResult: "1" };
    expect(JSON.stringify(await poll.get({}, caller)).includes("hunter")).toBe(role === "operator");
    expect(await runSchedule(poll.nl.context, caller, request)).toMatchObject({
      error: { code: "forbidden" },
    });
  }
});

test("consecutive empty runs are one entry of the history, also across pages", async () => {
  const poll = await Poll.create();
  poll.run([EMPTY, EMPTY, "1", EMPTY, EMPTY, EMPTY]);

  const { history: last } = await poll.get({ foldEmpty: true, historyLimit: 1 });
  const { history } = await poll.get({ foldEmpty: true, historyBefore: last[0]?.emptySince ?? 0 });

  expect([...history, ...last]).toMatchObject([
    { emptyRuns: 2 },
    { storedResult: "1" },
    { emptyRuns: 3 },
  ]);
});

test("empty runs displace no run from keep, and go after the cluster's period", async () => {
  const poll = await Poll.create({ every: "1d", keep: 2 });

  poll.run(["1", "2", "3", ...Array(20).fill(EMPTY)], DAY);

  const jobs = [...poll.nl.state.jobs.values()];
  expect(jobs.filter(({ state }) => state === "completed")).toHaveLength(2);
  expect(jobs.length).toBeLessThan(2 + 10);
});

test("failed runs displace no success from keep, even one without artifacts", async () => {
  const poll = await Poll.create({ every: "1d", keep: 2 });

  poll.run(["1", "2", "3", ...Array(20).fill(FAILED)], DAY);

  const jobs = [...poll.nl.state.jobs.values()];
  expect(jobs.filter(({ state }) => state === "completed")).toHaveLength(2);
});

test("an empty run ends failing, but not no_success_for", async () => {
  const poll = await Poll.create({ alert: { no_success_for: "2m", failing: true } });
  const alerts = async () => (await poll.get()).alerts.map(({ kind }) => kind).sort();

  poll.run(Array(5).fill(FAILED));
  const before = await alerts();
  poll.run([EMPTY, EMPTY]);

  expect([before, await alerts()]).toEqual([["failing", "no_success_for"], ["no_success_for"]]);
});

test("a manual run that loads a late file does not meet the next day's deadline", async () => {
  const poll = await Poll.create();
  const doneBy = new Date(poll.nl.now + HOUR).toISOString().slice(11, 16);
  await poll.put({ every: "1d", alert: { done_by: doneBy } });
  const counts: number[] = [];
  const countAlerts = async () => counts.push((await poll.get()).alerts.length);

  poll.run([EMPTY], DAY);
  poll.pass(2 * HOUR);
  await countAlerts();
  await runSchedule(poll.nl.context, ALICE, { name: "poll", jobId: job(1), parameters: {} });
  poll.run(["1"], 0);
  poll.pass(HOUR);
  await countAlerts();
  poll.run([EMPTY], 21 * HOUR);
  poll.pass(2 * HOUR);
  await countAlerts();

  expect(counts).toEqual([1, 0, 1]);
});

test("a backfill cannot be parallel, and a removal warns of the value", async () => {
  const poll = await Poll.create();
  poll.run(["1"]);
  const range = { from: "2024-03-01", to: "2024-03-01", maxParallel: 2, backfillId: job(1) };
  const request = BackfillScheduleRequest.fromPartial({ name: "poll", ...range });

  const backfill = await backfillSchedule(poll.nl.context, ALICE, request);

  expect(backfill).toMatchObject({ error: { message: expect.stringContaining("has carry") } });
  const { removalEffects } = await poll.get({ withRemovalEffects: true });
  expect(removalEffects.map(({ kind }) => kind)).toContain("carried");
});

test("an edit that brings carry back warns of the earlier value", async () => {
  const poll = await Poll.create();
  poll.run(["1"]);

  const warnings = [await poll.put({ carry: false }), await poll.put({}), await poll.put({})];

  expect(warnings).toEqual([[], ["carried"], []]);
});

test("another owner of a removed name is warned once that she starts without its value", async () => {
  const poll = await Poll.create();
  poll.run(["1"]);
  await removeSchedule(poll.nl.context, ALICE, { name: "poll" });
  const bob = { ...ALICE, principal: { kind: "user", name: "bob", role: "submitter" } } as const;
  const put = () => poll.put({}, bob);

  expect([await put(), await put()]).toEqual([["carried"], []]);
});

test("a value cannot be set while runs are queued, and the error says so", async () => {
  const poll = await Poll.create({ overlap: "queue" });
  const { nl } = poll;
  poll.pass(MINUTE);
  poll.pass(MINUTE);
  await poll.put({ overlap: "queue", paused: true });
  poll.run(["1"]);

  const request = { name: "poll", jobId: job(1), parameters: {}, previousResult: "0" };

  expect(await runSchedule(nl.context, ALICE, request)).toMatchObject({
    error: { message: expect.stringContaining("has waiting runs") },
  });
});

const IS_MONTH = process.env["NL_LINEAGE_YEAR"] === "1";
const MONTH = { every: "1m", everyMillis: MINUTE, limits: { tombstones: 5_000 } };
const SHORT = {
  every: "4h",
  everyMillis: 4 * HOUR,
  limits: { tombstones: 10, deletedFlows: 10, runRecords: 10 },
};

test(
  "memory is level over 30 days of polls that each carry a new value of the largest size",
  async () => {
    const { every, everyMillis, limits } = IS_MONTH ? MONTH : SHORT;
    using _ = overrideLimits(limits);
    const poll = await Poll.create({ every });
    const sizes = [];

    for (let day = 1; day <= 30; day++) {
      const text = (at: number) => `"${`${day} ${at}`.padEnd(CARRIED_BYTES_MAX - 2)}"`;
      poll.run(
        Array.from({ length: DAY / everyMillis }, (_, at) => text(at)),
        everyMillis,
      );
      if (day % 5 !== 0) continue;
      const { state } = poll.nl;
      const values = [...state.records(CARRIED_VALUE).values()].length;
      sizes.push({
        day,
        jobs: state.jobs.size,
        values,
        ...(IS_MONTH && heapUsage()),
        snapshot: encodeState(state).length,
      });
    }

    if (IS_MONTH) console.table(sizes);
    const [middle, end] = [sizes[2], sizes[5]];
    expect(end?.snapshot).toBeLessThan(1.1 * (middle?.snapshot ?? 0));
    if (IS_MONTH) expect(end?.heapSize).toBeLessThan(1.2 * (middle?.heapSize ?? 0));
  },
  TEST_MILLIS * (IS_MONTH ? 10 : 1),
);

function heapUsage() {
  Bun.gc(true);
  const { heapSize, extraMemorySize } = heapStats();
  return { heapSize, extraMemorySize };
}
