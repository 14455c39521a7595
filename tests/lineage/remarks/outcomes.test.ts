import { describe, expect, test } from "bun:test";
import { history } from "../../../engine/api/history/job-history.ts";
import { rerunJob } from "../../../engine/api/reruns/rerun-job.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import { overrideLimits } from "../../../engine/model/limits.ts";
import { getSchedule } from "../../../engine/schedules/api/read-schedules.ts";
import { GetHistoryRequest } from "../../../proto/gen/nl/v1/history.ts";
import { RerunJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { GetScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { ALICE } from "../api-cluster.ts";
import { successOf } from "../loads/load-cluster.ts";
import {
  CARRY,
  EMPTY,
  FAILED,
  HOURLY,
  POLL,
  ScriptedLoad,
  STEP,
  timeOfHour,
} from "./scripted-load.ts";

const LIST = { ...STEP, after: "extract", result: { from: "stdout", format: "lines" } };
const WITH_ARRAY = {
  extract: CARRY,
  list: LIST,
  fetch: { ...STEP, array: { items_from: "list" } },
  write: { ...STEP, after: ["extract", "fetch"] },
};

async function rerunLast(load: ScriptedLoad, change: object, script = {}): Promise<void> {
  const { id: jobId = "", spec } = successOf(await load.find("last")).steps[0]?.job ?? {};
  const request = { jobId, newJobId: load.cluster.newId(), spec: { ...spec, ...change } };
  successOf(await rerunJob(load.cluster.context, ALICE, RerunJobRequest.fromPartial(request)));
  load.settle(script);
}

const previousAt = ({ tasks }: ScriptedLoad) => Date.parse(tasks[0]?.env["NL_PREVIOUS_AT"] ?? "");

const messagesOf = ({ subjects }: ScriptedLoad): readonly string[] =>
  subjects.flatMap((one) => (one.kind === "alert" ? `${one.alert.kind} ${one.alert.state}` : []));

describe.each([
  ["a longer timeout", { timeoutMillis: 7_200_000 }, true],
  ["another priority", { priority: 7 }, true],
  ["another variable", { env: { TARGET: "scratch" } }, false],
])("a repair with %s", (_, change, isSameWork) => {
  test.each([
    ["with", CARRY],
    ["without", STEP],
  ])(`${isSameWork ? "advances" : "holds"} a run %s carry`, async (_, fields) => {
    const load = await ScriptedLoad.create(fields, isSameWork ? FEATURE_LEVEL : OLDEST_LEVEL);
    load.passHours(1, { load: "1" });
    load.passHours(1, { load: FAILED });

    if ("env" in change) await load.rerunAsOtherWork(change.env.TARGET, { load: "2" });
    else await rerunLast(load, change, { load: "2" });
    load.passHours(1, { load: "3" });

    const hour = isSameWork ? 2 : 1;
    expect(previousAt(load)).toBe(Date.parse(timeOfHour(hour)));
    expect(load.received).toEqual([fields === CARRY ? `${hour}` : undefined]);
  });
});

test("held reruns of a completed time do not move NL_PREVIOUS_AT back", async () => {
  const load = await ScriptedLoad.create(STEP, OLDEST_LEVEL);
  load.passHours(2);

  for (const TARGET of ["a", "b"]) await load.rerunAsOtherWork(TARGET);
  load.passHours(1);

  expect(previousAt(load)).toBe(Date.parse(timeOfHour(2)));
});

test("a run with other parameter values does not move NL_PREVIOUS_AT", async () => {
  const parameters = [{ name: "region", default: "eu" }];
  const load = await ScriptedLoad.create({ parameters, jobs: { load: STEP } });
  load.passHours(1);

  await load.start({ parameters: { region: "us" } }, {});
  load.passHours(1);

  expect(previousAt(load)).toBe(Date.parse(timeOfHour(1)));
});

test.each([
  ["holds NL_PREVIOUS_AT with", CARRY, Number.NaN],
  ["advances NL_PREVIOUS_AT without", STEP, Date.parse(timeOfHour(1))],
])("an empty array %s carry", async (_, extract, expected) => {
  const load = await ScriptedLoad.create({ jobs: { ...WITH_ARRAY, extract } });

  load.passHours(2, { extract: "1" });

  expect(previousAt(load)).toBe(expected);
});

test("the history counts no empty run as a success", async () => {
  const load = await ScriptedLoad.create(POLL);
  for (const end of [EMPTY, EMPTY, FAILED, 0]) load.passHours(1, { load: end });
  const { state, now } = load.cluster.nl;

  const slices = history(state, GetHistoryRequest.fromPartial({ name: "load", until: now + 1 }));
  let slice = slices.next();
  while (!slice.done) slice = slices.next();

  expect(slice.value.flows).toMatchObject([{ completed: 1, failed: 1 }]);
});

test("a cursor is stuck when held runs span a day, also beyond the limit on records", async () => {
  using _ = overrideLimits({ runRecords: 1 });
  const load = await ScriptedLoad.create({ jobs: WITH_ARRAY, cron: "0 */6 * * *", keep: 1 });
  const request = GetScheduleRequest.fromPartial({ name: "load" });

  for (const hour of [6, 12, 18, 24]) load.skipToHour(hour, { extract: "1" });
  const { owedRuns } = successOf(await getSchedule(load.cluster.context, ALICE, request));
  expect([load.alerts(), load.cluster.runAt("load", Date.parse(timeOfHour(12)))]).toEqual([
    "",
    undefined,
  ]);
  load.skipToHour(30, { extract: "1" });

  expect(owedRuns[0]?.detail).toStartWith("the cursor has been held since");
  expect(load.alerts()).toBe(`stuck: ${owedRuns[0]?.detail}`);
});

test("a weekly dependent of an unfinished need is stuck only after a day", async () => {
  const weekly = { ...STEP, cron: "0 1 * * 1" };
  const load = await ScriptedLoad.create({ ...weekly, approve: "Go?" });
  await load.cluster.apply("report", { ...weekly, needs: ["load"] });

  for (const hour of [1, 24]) load.skipToHour(hour, {});
  load.settle({});
  expect(load.alerts("report")).toBe("");
  load.passHours(1);
  load.settle({});

  expect(load.alerts("report")).toMatch(/^stuck: .* is waiting for load/);
});

test.each([
  ["a failed need at once", STEP, 1],
  ["a failed poll after a day", { ...POLL, cron: "0 1 7 * *" }, 25],
])("a dependent is stuck on %s", async (_, fields, hours) => {
  const load = await ScriptedLoad.create(fields);
  await load.cluster.apply("report", { ...STEP, needs: ["load"] });

  load.passHours(hours - 1, { load: FAILED });
  expect(load.alerts("report")).toBe("");
  load.passHours(1, { load: FAILED });
  load.settle({});
  expect(load.alerts("report")).toMatch(/^stuck: .* which failed/);
  await rerunLast(load, {});

  expect(load.alerts("report")).toBe("");
});

test("a quiet need and a missing input without carry raise no alert", async () => {
  const write = { ...STEP, after: ["orders", "prices"] };
  const load = await ScriptedLoad.create({ jobs: { orders: POLL, prices: POLL, write } });
  await load.cluster.apply("rates", { ...HOURLY, ...STEP });
  await load.cluster.apply("report", { ...STEP, needs: ["rates", "load"] });

  load.passHours(27, { prices: EMPTY });

  expect([load.alerts(), load.alerts("report")]).toEqual(["", ""]);
});

// For each day, the hours at which a file arrives, and whether its deadline is reported.
test.each([
  ["the evening before", {}, "7,17 17 17 17 - -", ".....x"],
  ["the evening before, but once not at all", {}, "7,17 17 - 17 17 17", "...xx."],
  ["the evening before, but once not at all", { done_from: "13:00" }, "7,17 17 - 17 17", "...x."],
  ["an hour late every day", {}, "10 10 10", "xxx"],
  ["once in the afternoon, and then not", {}, "7 17 - 7", ".xx."],
  ["once in the afternoon, and then not", { done_from: "00:00" }, "7 17 - 7", ".xx."],
  ["23 hours early", {}, "7,10 10 10", ".xx"],
  ["23 hours early", { done_from: "9:30" }, "7,10 10 10", "..."],
])("done_by follows a file that arrives %s, with %j", async (_, from, days, expected) => {
  const alert = { done_by: "09:00", ...from };
  const load = await ScriptedLoad.create({ ...POLL, cron: "0 7,10,17 * * *", alert });
  let reported = "";

  for (const [index, day] of days.split(" ").entries()) {
    const skipTo = (hour: number) =>
      load.skipToHour(24 * index + hour, { load: day.split(",").includes(`${hour}`) ? 0 : EMPTY });
    [7, 9].forEach(skipTo);
    reported += load.alerts() === "" ? "." : "x";
    [10, 17].forEach(skipTo);
  }

  expect(reported).toBe(expected);
});

test.each([{}, { done_from: "00:00" }])(
  "Friday's later polls owe nothing on Saturday, with %j",
  async (from) => {
    const alert = { done_by: "09:00", ...from };
    const load = await ScriptedLoad.create({
      ...POLL,
      cron: "0 7,17 * * 5",
      alert,
      notify: "command",
    });

    for (const hour of [7, 9, 17, 24 + 9, 48 + 9])
      load.skipToHour(4 * 24 + hour, { load: hour === 7 ? 0 : EMPTY });

    expect(messagesOf(load)).toEqual([]);
  },
);

test("a new leader reports a failure that the previous one has not reviewed", async () => {
  const load = await ScriptedLoad.create({ ...STEP, notify: "command", alert: { failing: true } });
  const { cluster } = load;
  cluster.jobsLeft = 0;
  load.passHours(1);

  cluster.nl.apply({ kind: "cancel-job", jobId: load.run().jobs[0]?.id as JobId });
  cluster.changeLeader();
  load.settle({});

  expect(messagesOf(load)).toEqual(["failing firing"]);
});

test("a new leader reports a deadline of its outage once, although the run has caught up", async () => {
  const fields = { ...STEP, cron: "0 2 * * 1", notify: "command", alert: { done_by: "07:00" } };
  const load = await ScriptedLoad.create(fields);
  load.cluster.nl.wait(2 * 24 * 3_600_000);

  for (const hour of [49, 50]) {
    load.cluster.changeLeader();
    load.skipToHour(hour, {});
    load.settle({});
  }

  expect(messagesOf(load)).toEqual(["done_by firing", "done_by resolved"]);
});

test.each([
  ["done_by", "a failed job with done_by", { load: FAILED }],
  ["done_by", "an empty poll with done_by", { load: EMPTY }],
  ["failing", "a failing job", { load: FAILED }],
  ["stuck", "a held cursor", { read: "1", gate: FAILED }],
])(
  "%s of level 11 for %s outlasts the rise and a new leader, and ends with its cause",
  (kind, name, script) => {
    const load = ScriptedLoad.upgraded(`level 11: ${name}`);

    load.passHours(1, script);
    load.cluster.changeLeader();
    load.passHours(1, script);
    expect([messagesOf(load), load.alerts().split(":")[0]]).toEqual([[], kind]);
    load.passHours(1, { read: "2" });

    expect(messagesOf(load)).toEqual([`${kind} resolved`]);
  },
);

test("what is owed names no file that has held a cursor at level 11", async () => {
  const load = ScriptedLoad.upgraded("level 11: a file that holds the cursor");

  const request = GetScheduleRequest.fromPartial({ name: "load" });
  const { owedRuns } = successOf(await getSchedule(load.cluster.context, ALICE, request));

  expect(owedRuns[0]?.detail).toContain("kept files of a failed attempt");
  expect(owedRuns[0]?.detail).not.toContain("secret");
});

test("done_from requires done_by", async () => {
  const created = ScriptedLoad.create({ ...STEP, alert: { done_from: "00:00" } });

  await expect(created).rejects.toThrow("requires done_by");
});
