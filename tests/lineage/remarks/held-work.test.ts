import { expect, test } from "bun:test";
import { rerunJob } from "../../../engine/api/reruns/rerun-job.ts";
import { overrideLimits } from "../../../engine/model/limits.ts";
import { backfillSchedule } from "../../../engine/schedules/api/backfill-schedule.ts";
import { removeSchedule } from "../../../engine/schedules/api/change-schedule.ts";
import { scheduleSummaries } from "../../../engine/schedules/api/history/schedule-summaries.ts";
import { backfillText } from "../../../engine/ui/view/schedule-text.ts";
import { RerunJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { BackfillScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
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

const WITH_ARRAY = {
  extract: CARRY,
  list: { ...STEP, after: "extract", result: { from: "stdout", format: "lines" } },
  fetch: { ...STEP, array: { items_from: "list" } },
  write: { ...STEP, after: ["extract", "fetch"] },
};

/** The YAML in the remedy of the last run, as a user would copy it. */
const remedyOf = (load: ScriptedLoad): unknown =>
  Bun.YAML.parse(/\[.*\]|\{.*\}/.exec(load.run().remarks?.items[0]?.remedy ?? "")?.[0] ?? "");

test("an empty array holds the cursor, alerts after a day, and its remedy ends both", async () => {
  const load = await ScriptedLoad.create({ jobs: WITH_ARRAY });

  load.passHours(24, { extract: "2" });
  expect(load.text()).toBe(
    "completed; cursor held: write was left out, because fetch had no items",
  );
  expect([load.cursor, load.alerts()]).toEqual([undefined, ""]);
  load.cluster.changeLeader();
  load.passHours(1, { extract: "2" });
  expect(load.alerts()).toMatch(/^stuck: the cursor has been held .* write .* not_failed/);
  expect(backfillText(await load.backfill(1, 1, { extract: "2" }))).toEndWith("(1 held)");
  await load.apply({ jobs: { ...WITH_ARRAY, write: { ...STEP, after: remedyOf(load) } } });
  load.passHours(1, { extract: "2" });

  expect(load.tasks.map(({ name }) => name)).toContain("write");
  expect([load.text(), load.cursor, load.alerts()]).toEqual(["completed", "2", ""]);
});

test("a load that runs when its condition is false holds the cursor like any other", async () => {
  const extract = { ...CARRY, after: [{ job: "holiday", when: "failure" }] };
  const jobs = { holiday: { ...STEP, allow_failure: true }, ...WITH_ARRAY, extract };
  const load = await ScriptedLoad.create({ jobs });

  load.passHours(1, { holiday: FAILED, extract: "2" });
  load.passHours(1);

  expect(load.text(1)).toStartWith("completed; cursor held: write was left out");
  expect([load.text(2), load.cursor]).toEqual(["completed", undefined]);
});

test("a run that has found no new rows holds nothing", async () => {
  const load = await ScriptedLoad.create({ jobs: WITH_ARRAY });
  await load.start({ previousResult: "2" }, { extract: "2" });

  load.passHours(1, { extract: "2" });

  expect(load.text()).toBe("completed; write was left out, because fetch had no items");
});

test.each([
  ["a false condition", { ...STEP, allow_failure: true }, FAILED],
  ["a second poll", POLL, EMPTY],
])("a step after %s holds the cursor until it is declared optional", async (_, check, exitCode) => {
  const jobs = {
    write: { ...POLL, ...CARRY },
    check: { ...check, after: "write" },
    tidy: { ...STEP, after: "check" },
  };
  const load = await ScriptedLoad.create({ jobs });

  load.passHours(1, { write: "2", check: exitCode });
  expect(load.text()).toStartWith("completed; cursor held: tidy was left out, because check");
  await load.apply({ jobs: { ...jobs, done: { ...STEP, after: remedyOf(load) } } });
  load.passHours(1, { write: "2", check: exitCode });
  load.passHours(1, { write: EMPTY });

  expect([load.cursor, load.text()]).toEqual(["2", "empty"]);
});

test("a last poll after the load makes the run empty, until its remedy is applied", async () => {
  const load = await ScriptedLoad.create({
    jobs: { dump: CARRY, tidy: { ...POLL, after: "dump" } },
  });

  load.passHours(1, { dump: "2", tidy: EMPTY });
  expect(load.text()).toBe("empty; cursor held: tidy had nothing to do, although dump completed");
  await load.apply({ jobs: { dump: CARRY, tidy: { ...STEP, after: "dump" } } });
  load.passHours(1, { dump: "2" });

  expect(load.cursor).toBe("2");
});

test("a need that has not run alerts, until the dependent is run without it", async () => {
  const load = await ScriptedLoad.create(STEP);
  await load.cluster.apply("yearly", { ...STEP, cron: "0 0 1 6 *" });
  await load.apply({ ...STEP, needs: ["yearly"] });

  load.passHours(25);
  expect(load.alerts()).toMatch(/^stuck: .* yearly had not run yet.* nl schedule backfill load /);
  await load.start({}, {});

  expect(load.alerts()).toBe("");
});

test.each([
  ["--original", { original: true }],
  ["--current", { current: true }],
])("after an edit, a repair with %s", async (_, change) => {
  const load = await ScriptedLoad.create(CARRY);
  load.passHours(1, { load: FAILED });
  await load.apply({ ...CARRY, run: "fixed" });
  const { id: jobId = "" } = successOf(await load.find("last")).steps[0]?.job ?? {};

  const request = RerunJobRequest.fromPartial({ jobId, newJobId: load.cluster.newId(), ...change });
  successOf(await rerunJob(load.cluster.context, ALICE, request));
  load.settle({ load: "2" });

  expect([load.cursor, load.run().isCursorHeld === true]).toEqual(["2", false]);
});

test("a rerun before an empty array holds the cursor, and the next run releases it", async () => {
  const { write: _, ...jobs } = WITH_ARRAY;
  const load = await ScriptedLoad.create({ jobs });
  const { context, newId } = load.cluster;
  const isListedAsHeld = (): boolean | undefined => {
    const { state, now } = load.cluster.nl;
    const slices = scheduleSummaries(state, { limit: 0, search: "", status: "", now });
    let slice = slices.next();
    while (!slice.done) slice = slices.next();
    return slice.value.summaries[0]?.cursorHeld;
  };
  load.passHours(1, { extract: "2" });

  for (const { id: jobId } of load.run().jobs.slice(0, 2)) {
    successOf(
      await rerunJob(context, ALICE, RerunJobRequest.fromPartial({ jobId, newJobId: newId() })),
    );
    load.settle({ extract: "3" });
  }
  expect(load.text()).toStartWith("completed; cursor held: fetch has not followed");
  expect([load.cursor, isListedAsHeld()]).toEqual(["2", true]);
  await load.start({}, { extract: "3" });

  expect([load.cursor, isListedAsHeld()]).toEqual(["3", undefined]);
});

test("files that are computed again between two loads hold the cursor", async () => {
  const read = { ...STEP, artifacts: ["rows"] };
  const jobs = {
    read,
    copy: { ...STEP, after: "read" },
    write: { ...CARRY, after: ["read", "copy"], retries: { count: 1, backoff: "1s" } },
  };
  const load = await ScriptedLoad.create({ jobs });
  load.cluster.jobsLeft = 2;
  load.passHours(1);

  load.cluster.loseFiles();
  load.cluster.jobsLeft = Infinity;
  // The retry puts it after the computation, in whichever order the node takes them.
  load.settle({ write: [FAILED, "6"] });

  expect(load.text()).toStartWith("completed; cursor held: copy has not followed");
});

test("a run with other parameter values says whose cursor it receives", async () => {
  const parameters = [{ name: "region", default: "eu" }];
  const load = await ScriptedLoad.create({ parameters, jobs: { write: CARRY } });
  load.passHours(1, { write: "2" });

  await load.start({ parameters: { region: "us" } }, { write: "3" });

  expect(successOf(await load.find("last")).flow?.remarks?.items[0]?.kind).toBe("shared-cursor");
  expect([...load.received, load.cursor]).toEqual(["2", "2"]);
});

test("a backfill receives the cursor of its time, also after a failed repair", async () => {
  const load = await ScriptedLoad.create(CARRY);
  for (const result of ["10", "20"]) load.passHours(1, { load: result });
  await load.backfill(2, 2, { load: FAILED });

  await load.backfill(-1, 2, { load: ["3", "6", "11", "21"] });

  expect(load.received).toEqual([undefined, "3", undefined, "10"]);
  expect(load.text(-1)).toContain("without a cursor");
  expect(load.cursor).toBe("20");
});

test("a backfill is rejected if the cursor of its time has expired", async () => {
  using _ = overrideLimits({ runRecords: 2 });
  const load = await ScriptedLoad.create({ ...CARRY, keep: 1 });
  for (let hour = 1; hour <= 8; hour++) load.passHours(1, { load: `${hour}` });

  await expect(load.backfill(2, 2, {})).rejects.toThrow("no longer on record");
});

test("a cursor can be unset, but not by an empty value", async () => {
  const load = await ScriptedLoad.create(CARRY);
  load.passHours(1, { load: "10" });

  for (const fields of [{ previousResult: "" }, { previousResult: "1", unsetPreviousResult: true }])
    expect(await load.start(fields, {})).toMatchObject({ error: { code: "invalid_argument" } });
  await load.start({ unsetPreviousResult: true }, { load: FAILED });

  expect([...load.received, load.cursor]).toEqual([undefined, undefined]);
});

test("a cursor that passes an allowed failure is stored, with a remark", async () => {
  const load = await ScriptedLoad.create({
    jobs: { write: CARRY, mirror: { ...STEP, allow_failure: true } },
  });
  const scripts = [{ write: "a" }, { write: "c", mirror: FAILED }];

  const kinds = scripts.map((script) => {
    load.passHours(1, script);
    return load.run().remarks?.items[0]?.kind;
  });

  expect(kinds).toEqual([undefined, "allowed-failure"]);
  expect(load.cursor).toBe("c");
});

test("a return to earlier jobs names the runs that have moved the cursor since", async () => {
  const load = await ScriptedLoad.create(CARRY);
  const warnedTimes = async (run: string) =>
    (await load.cluster.apply("load", { ...HOURLY, ...CARRY, run })).map((one) => one.instants);
  load.passHours(1, { load: "10" });
  await warnedTimes("broken");
  load.passHours(1, { load: FAILED });
  expect([await warnedTimes(CARRY.run), await warnedTimes("scratch")]).toEqual([[], []]);

  load.passHours(1, { load: "20" });

  expect(await warnedTimes(CARRY.run)).toEqual([[load.run().instant]]);
  expect(await warnedTimes(CARRY.run)).toEqual([]);
});

test("a schedule that returns names the times that passed during its removal", async () => {
  const load = await ScriptedLoad.create(STEP);
  const report = { ...STEP, needs: ["load"] };
  const remove = async (name: string) =>
    successOf(await removeSchedule(load.cluster.context, ALICE, { name }));
  await load.cluster.apply("report", report);
  load.passHours(1);
  await remove("report");
  expect(await load.cluster.apply("report", report)).toEqual([]);
  for (const name of ["report", "load"]) await remove(name);

  load.passHours(3);

  for (const [name, fields] of Object.entries({ load: { ...HOURLY, ...STEP }, report })) {
    const [effect] = await load.cluster.apply(name, fields);
    expect(effect?.message).toContain(`${timeOfHour(2)} and 2 more will not be caught up`);
  }
});

test("a backfill names the times that it skips although they have left out a step", async () => {
  const jobs = { gate: { ...STEP, allow_failure: true }, dump: { ...STEP, after: "gate" } };
  const load = await ScriptedLoad.create({ jobs });
  load.passHours(1);
  load.passHours(1, { gate: FAILED });
  const range = { name: "load", from: timeOfHour(1), to: timeOfHour(2), dryRun: true };

  const request = BackfillScheduleRequest.fromPartial(range);
  const { effects } = successOf(await backfillSchedule(load.cluster.context, ALICE, request));

  expect(effects).toMatchObject([{ kind: "skipped", instants: [load.run(2).instant] }]);
});
