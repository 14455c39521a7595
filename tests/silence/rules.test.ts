import { expect, test } from "bun:test";
import {
  CARRY,
  EMPTY,
  FAILED,
  POLL,
  ScriptedLoad,
  STEP,
} from "../lineage/remarks/scripted-load.ts";
import { HOUR } from "./scenario.ts";

/** The rules that need what the histories lack: polls, trials, repairs, approvals and deadlines. */

test("failures between empty runs alert", async () => {
  const load = await ScriptedLoad.create({ ...POLL, alert: { failing: 2 } });

  for (const end of [FAILED, EMPTY, FAILED]) load.passHours(1, { load: end });

  expect(load.alerts()).toStartWith("failing");
});

test("an empty run ends the alert failing, and its count restarts", async () => {
  const load = await ScriptedLoad.create({ ...POLL, alert: { failing: 2 } });

  for (const end of [FAILED, FAILED, EMPTY, FAILED]) load.passHours(1, { load: end });

  expect(load.alerts()).toBe("");
});

const WITH_REGION = {
  jobs: { load: STEP },
  notify: "command",
  parameters: [{ name: "region", default: "eu" }],
};
const TRIAL = { parameters: { region: "us" } };

test("a failed trial sends the ordinary message", async () => {
  const load = await ScriptedLoad.create({ ...WITH_REGION, alert: { failing: true } });

  await load.start(TRIAL, { load: FAILED });

  expect(load.subjects.map(({ kind }) => kind)).toEqual(["job"]);
});

test("alerts outlast a successful trial", async () => {
  const alert = { failing: true, no_success_for: "90m" };
  const load = await ScriptedLoad.create({ ...WITH_REGION, alert });
  load.passHours(2, { load: FAILED });

  await load.start(TRIAL, {});

  expect(load.alerts()).toMatch(/^failing.*no_success_for/);
});

test("a poll's repair starts its dependents", async () => {
  const load = await ScriptedLoad.create(POLL);
  await load.cluster.apply("rollup", { ...STEP, needs: ["load"] });
  await load.cluster.apply("report", { ...STEP, needs: ["rollup"] });
  for (const end of [0, FAILED, 0]) load.passHours(1, { load: end });
  expect(load.run(2, "report").outcome).toBe("skipped");

  await load.backfill(2, 2, {});

  expect(load.tasks.map(({ name }) => name)).toEqual(["load", "rollup", "report"]);
});

test("a dependent passes over a failed later run, and is dropped when none can come", async () => {
  const load = await ScriptedLoad.create({ ...STEP, catch_up: "none" });
  await load.cluster.apply("report", { ...STEP, cron: "0 */3 * * *", needs: ["load"] });
  load.passHours(2);
  load.cluster.nl.wait(1.5 * HOUR);
  load.settle({});
  load.skipToHour(4, { load: FAILED });
  expect([load.run(3, "report").outcome, load.alerts("report")]).toEqual(["waiting", ""]);

  load.skipToHour(5, { load: FAILED });

  expect(load.run(3, "report").outcome).toBe("skipped");
  expect(load.alerts("report")).toMatch(
    /^stuck: .* did not run; to run it without its needs: nl schedule backfill .* --ignore-needs/,
  );
});

test.each([
  ["skipped", STEP],
  ["started", CARRY],
])("a daily report is %s if only the next day's load has run", async (outcome, fields) => {
  const load = await ScriptedLoad.create({ ...fields, cron: "0 2 * * *", catch_up: "none" });
  await load.cluster.apply("report", { ...STEP, cron: "0 6 * * *", needs: ["load"] });
  for (const hour of [2, 6, 30, 50]) load.skipToHour(hour, { load: `${hour}` });

  expect(load.run(30, "report").outcome).toBe(outcome);
  expect(load.alerts("report").startsWith("stuck")).toBe(outcome === "skipped");
});

test("a waiting run that a user cancels skips its dependents without an alert", async () => {
  const load = await ScriptedLoad.create({ ...STEP, cron: "0 2 * * *" });
  await load.cluster.apply("rollup", { ...STEP, needs: ["load"] });
  await load.cluster.apply("report", { ...STEP, cron: "0 2 * * *", needs: ["rollup"] });
  load.skipToHour(2, { load: FAILED });
  const { instant } = load.run(2, "rollup");

  load.cluster.nl.apply({
    kind: "cancel-waiting-run",
    name: "rollup",
    instant,
    mayChangeAny: true,
  });
  load.settle({});

  expect(load.run(2, "report").outcome).toBe("skipped");
  expect([load.alerts("rollup"), load.alerts("report")]).toEqual(["", ""]);
});

test.each([
  ["0 2 * * 1", 25, false],
  ["0 2 * * 1", 26, true],
  ["0 2,3 * * *", 25, false],
  ["0 2,3 * * *", 26, true],
])("with %j, a run that awaits approval is stuck at hour %d: %p", async (cron, hour, isStuck) => {
  const load = await ScriptedLoad.create({ ...STEP, cron, overlap: "allow", approve: "Ship?" });

  for (const one of [2, 3, hour]) load.skipToHour(one, {});

  expect(load.alerts().includes("is waiting for approval")).toBe(isStuck);
});

test("a time after a pause is due for done_by", async () => {
  const load = await ScriptedLoad.create({
    ...STEP,
    cron: "0 2 * * *",
    alert: { done_by: "07:00" },
  });
  const pause = (paused: boolean) =>
    load.cluster.nl.apply({ kind: "pause-schedule", name: "load", paused, mayChangeAny: true });
  pause(true);
  load.skipToHour(3, {});
  pause(false);
  load.settle({ load: FAILED });

  load.skipToHour(7, {});

  expect(load.alerts()).toStartWith("done_by");
});

const CRONTAB_LINE = { ...STEP, entrypoint: ["/bin/sh", "start"], empty_on_exit: 197 };

test("a missed line of a crontab is no poll, so its dependent takes no older success", async () => {
  const load = await ScriptedLoad.create({ ...CRONTAB_LINE, cron: "0 2 * * *", catch_up: "none" });
  await load.cluster.apply("report", { ...STEP, cron: "0 6 * * 2", needs: ["load"] });

  for (const hour of [2, 27, 30]) load.skipToHour(hour, {});

  expect(load.run(30, "report").outcome).toBe("skipped");
  expect(load.alerts("report")).toMatch(/^stuck: .* did not run/);
});

test("no_success_for counts the weekend of a poll as one interval", async () => {
  const alert = { no_success_for: "26h" };
  const load = await ScriptedLoad.create({ ...POLL, cron: "0 7,12 * * 1-5", alert });
  const [friday, monday] = [4 * 24, 7 * 24];
  load.skipToHour(friday + 7, {});

  for (const hour of [friday + 12, friday + 34, monday + 7, monday + 12, monday + 22])
    load.skipToHour(hour, { load: EMPTY });
  expect(load.alerts()).toBe("");

  load.skipToHour(monday + 24, {});
  expect(load.alerts()).toStartWith("no_success_for");
});

test("no_success_for counts the nights between the working days of a poll", async () => {
  const alert = { no_success_for: "38h" };
  const load = await ScriptedLoad.create({ ...POLL, cron: "0 7,12 * * 1-5", alert });
  load.skipToHour(7, {});

  for (const hour of [12, 31, 36, 46]) load.skipToHour(hour, { load: EMPTY });

  expect(load.alerts()).toStartWith("no_success_for");
});

test("moving a time later does not make it due on a day that has had its run", async () => {
  const fields = { ...STEP, alert: { no_success_for: "26h" } };
  const load = await ScriptedLoad.create({ ...fields, cron: "0 6 * * 1-5" });
  const [friday, monday] = [4 * 24, 7 * 24];
  for (const hour of [friday + 6, friday + 15]) load.skipToHour(hour, {});
  await load.apply({ ...fields, cron: "0 7 * * 1-5" });

  load.skipToHour(friday + 40, {});
  expect(load.alerts()).toBe("");

  for (const hour of [monday + 7, monday + 10]) load.skipToHour(hour, { load: FAILED });
  expect(load.alerts()).toStartWith("no_success_for");
});

test("an edit of the times does not excuse a run that has failed", async () => {
  const fields = { ...STEP, alert: { no_success_for: "26h" } };
  const load = await ScriptedLoad.create({ ...fields, cron: "0 6 * * 1-5" });
  load.skipToHour(3 * 24 + 6, {});
  for (const hour of [6, 7]) load.skipToHour(4 * 24 + hour, { load: FAILED });
  await load.apply({ ...fields, cron: "0 5 * * 1-5" });

  load.skipToHour(4 * 24 + 9, {});

  expect(load.alerts()).toStartWith("no_success_for");
});

test.each([
  ["0 6 * * *", "was skipped"],
  ["0 6,7 * * *", "has not caught up"],
])("with %j, stuck stops naming a pause that has ended", async (cron, text) => {
  const load = await ScriptedLoad.create({ ...STEP, cron: "0 2 * * *", catch_up: "none" });
  const alert = { no_success_for: "8d" };
  await load.cluster.apply("report", { ...STEP, cron, needs: ["load"], alert });
  const pause = (paused: boolean) =>
    load.cluster.nl.apply({ kind: "pause-schedule", name: "load", paused, mayChangeAny: true });
  pause(true);
  load.skipToHour(6, {});
  expect(load.alerts("report")).toContain("which is paused");

  pause(false);
  for (const hour of [7, 8]) load.skipToHour(hour, {});

  expect(load.alerts("report")).toContain(text);
});

test("a frequent dependent whose need fails now and then sends one message a day", async () => {
  const load = await ScriptedLoad.create(STEP);
  await load.cluster.apply("report", { ...STEP, needs: ["load"], notify: "command" });

  for (let hour = 1; hour <= 26; hour++) load.passHours(1, { load: hour % 2 ? FAILED : 0 });

  expect(load.subjects.map((one) => one.kind === "alert" && one.alert.detail.slice(0, 24))).toEqual(
    ["the run of 2030-01-07T01", "the run of 2030-01-07T03"],
  );
});

test("a reminder does not replace a further message that is due with it", async () => {
  const load = await ScriptedLoad.create({ ...STEP, cron: "0 2 * * *" });
  const report = { ...STEP, cron: "0 6 * * 1,2", needs: ["load"], approve: "Ship?" };
  await load.cluster.apply("report", { ...report, notify: "command", alert: { remind: "2d" } });
  for (const hour of [2, 6]) load.skipToHour(hour, { load: FAILED });

  for (const hour of [26, 30, 50, 55]) load.skipToHour(hour, {});

  const details = load.subjects.flatMap((one) => (one.kind === "alert" ? one.alert.detail : []));
  expect(details.map((text) => text.slice(0, 21))).toEqual([
    "the run of 2030-01-07",
    "the run of 2030-01-08",
    "still active since 20",
  ]);
});
