import { expect, test } from "bun:test";
import { overview } from "../../../engine/api/history/overview.ts";
import { scheduleSummaries } from "../../../engine/api/history/schedule-summaries.ts";
import type { Sliced } from "../../../engine/api/history/slices.ts";
import { buildMessage } from "../../../engine/leader/notification-message.ts";
import { OUTCOMES_LEVEL, SUCCESS_LEVEL } from "../../../engine/model/feature-level.ts";
import { hereNote } from "../../../engine/model/legacy/names-in-note.ts";
import type { NotificationContent } from "../../../engine/state/notifications/notification.ts";
import { runNotes } from "../../../engine/ui/view/schedule-text.ts";
import { DAY } from "../weeks/definition.ts";
import { CARRY, EMPTY, FAILED, POLL, ScriptedLoad, STEP } from "./scripted-load.ts";

/** What the record of a run keeps of its attempts. */

const killedProcesses = "1 background process (redis)";
const KILLED = `killed ${killedProcesses}`;
/** As a task host of 1.3.0 words it. */
const detail = `${KILLED} after the command exited: end the script with wait to let background work finish`;
const leaving = (exitCode: number) => ({ exitCode, detail, killedProcesses });
const RETRIED = { ...STEP, retries: { count: 2, backoff: "1s" } };

function whole<T>(work: Sliced<T>): T {
  for (;;) {
    const slice = work.next();
    if (slice.done) return slice.value;
  }
}

const summaryOf = ({ cluster: { nl } }: ScriptedLoad) =>
  whole(scheduleSummaries(nl.state, { now: nl.now, limit: 0, search: "", status: "" }))
    .summaries[0];

const overviewOf = ({ cluster: { nl } }: ScriptedLoad) =>
  whole(overview(nl.state, { since: 0, until: nl.now, limit: 0, buckets: 1 }, () => undefined));

test.each([
  ["a job", STEP, [leaving(0)], "completed"],
  ["a failed job", STEP, [leaving(FAILED)], "failed"],
  ["an empty poll", POLL, [leaving(EMPTY)], "empty"],
  ["an earlier attempt", RETRIED, [leaving(FAILED), 0], "completed"],
  ["an element", { ...STEP, array: 3 }, [0, leaving(0), 0], "completed"],
  ["a step", { jobs: { load: STEP, next: { ...STEP, after: "load" } } }, [leaving(0)], "completed"],
])("the history and the overview name a killed process of %s", async (_, fields, ends, state) => {
  const load = await ScriptedLoad.create(fields);

  load.passHours(1, { load: ends });

  expect(load.text()).toBe(`${state}; nl ${KILLED} of load`);
  expect(overviewOf(load).killedProcesses).toMatchObject({
    runs: [{ schedule: "load" }],
    total: 1,
  });
  expect(summaryOf(load)).toMatchObject({
    status: state,
    killedProcesses: { message: `nl ${KILLED} of load` },
    marks: [{ hasKilledProcesses: true }],
  });
});

test.each([
  [OUTCOMES_LEVEL - 1, `completed; nl ${KILLED} of load`],
  [OUTCOMES_LEVEL, "completed"],
])("at level %d, a run with only the words of that note is %j", async (level, text) => {
  const load = await ScriptedLoad.create(STEP, level);

  load.passHours(1, { load: { exitCode: 0, detail } });

  expect(load.text()).toBe(text);
});

test("later runs hide a killed process from the overview only after a day", async () => {
  const load = await ScriptedLoad.create(STEP);
  load.passHours(1, { load: leaving(0) });

  load.passHours(23);
  expect(summaryOf(load)?.killedProcesses?.at).toBe(load.run(1).instant);

  load.passHours(2);
  expect(summaryOf(load)?.killedProcesses).toBeUndefined();
});

test("the overview keeps a killed process for as long as no later run completes", async () => {
  const load = await ScriptedLoad.create(STEP);
  load.passHours(1, { load: leaving(0) });

  load.cluster.nl.wait(3 * DAY);

  expect(overviewOf(load).killedProcesses?.total).toBe(1);
});

test("a killed process holds no cursor, and a backfill without one ends the remark", async () => {
  const load = await ScriptedLoad.create(CARRY);

  load.passHours(1, { load: { ...leaving(0), carriedResult: "7" } });
  expect([load.cursor, load.text()]).toEqual(["7", `completed; nl ${KILLED} of load`]);

  await load.backfill(1, 1, { load: "7" });
  expect(load.text()).not.toContain(KILLED);
});

test("retries, the time of all attempts and killed processes outlive the jobs", async () => {
  const fields = { ...RETRIED, keep: 1 };
  const load = await ScriptedLoad.create(fields);
  load.passHours(1, { load: [FAILED, FAILED, leaving(0)] });
  load.passHours(3);
  await load.apply({ ...fields, paused: true });

  for (let week = 0; week < 3; week++) {
    load.cluster.nl.wait(7 * DAY);
    load.settle({});
  }
  load.cluster.nl.reload();

  const { startedAt = 0, finishedAt = 0 } = load.run(1);
  expect(runNotes(load.run(1))).toEqual(["2 retries", "jobs deleted"]);
  expect(finishedAt - startedAt).toBeGreaterThan(2_000);
  expect(load.text(1)).toContain(KILLED);
  expect(runNotes(load.run(4))).toEqual([]);
});

const DOWNLOAD = { ...RETRIED, here: "/data", artifacts: ["*.csv"], notify: "command" };
const RESUMED = { exitCode: 0, detail: hereNote("resumed", ["1.csv"], 1) };

test("at level 11, a file of a failed attempt holds the cursor until a run has written all its files", async () => {
  const jobs = { fetch: DOWNLOAD, write: { ...CARRY, after: "fetch" } };
  const load = await ScriptedLoad.create({ jobs }, SUCCESS_LEVEL);
  load.passHours(1, { write: "1" });

  load.passHours(1, { fetch: [FAILED, RESUMED], write: "2" });
  expect(load.text()).toBe("completed; cursor held: fetch kept files of a failed attempt: 1.csv");
  expect([load.cursor, ...load.alerted]).toEqual(["1", "leftovers"]);

  load.passHours(1, { fetch: [FAILED, 0], write: "3" });
  expect([load.cursor, load.alerts()]).toEqual(["3", ""]);
});

test("at level 11, no message has a file name of a remark, which may contain another step's secret", async () => {
  const write = { ...CARRY, after: "fetch", notify: { to: "command", when: "any" } };
  const load = await ScriptedLoad.create({ jobs: { fetch: DOWNLOAD, write } }, SUCCESS_LEVEL);
  const target = { to: "command", secret: "" };

  load.passHours(26, { fetch: RESUMED, write: "1" });

  expect([...load.alerted]).toEqual(["leftovers", "stuck"]);
  expect(load.subjects.map(({ kind }) => kind)).toContain("job");
  for (const subject of load.subjects) {
    const content = { target, subject } as NotificationContent;
    const text = JSON.stringify(buildMessage(load.cluster.nl.state, [content]));
    expect(text).not.toContain("1.csv");
    expect(text).toContain("nl schedule history load");
  }
});

test("at level 11, each run that keeps a file of a failed attempt sends an alert, which only a success ends", async () => {
  const load = await ScriptedLoad.create(DOWNLOAD, SUCCESS_LEVEL);

  for (const hour of [1, 2]) {
    load.alerted.clear();
    load.passHours(1, { load: [FAILED, RESUMED] });
    expect([...load.alerted]).toEqual(["leftovers"]);
    expect(load.alerts()).toMatch(new RegExp(`0${hour}:00.* load .* 1.csv`));
  }

  load.passHours(1, { load: FAILED });
  expect(load.alerts()).toStartWith("leftovers");
  load.passHours(1);
  expect(load.alerts()).toBe("");
});

const unchanged = (kind: "older" | "touched") => ({
  exitCode: 0,
  detail: hereNote(kind, ["1.csv"], 1),
});
const GATED = {
  jobs: {
    fetch: { ...DOWNLOAD, empty_on_exit: EMPTY },
    gate: { ...STEP, allow_failure: true },
    write: { ...CARRY, after: ["fetch", "gate"] },
  },
};

test.each([
  ["failed to fetch", { fetch: FAILED }],
  ["failed to write", { write: FAILED }],
  ["was held", { gate: FAILED }],
])(
  "at level 11, the cursor does not silently pass the files of a run that %s",
  async (_, script) => {
    const load = await ScriptedLoad.create(GATED, SUCCESS_LEVEL);
    load.passHours(1, { fetch: unchanged("older"), write: "1" });
    load.passHours(2, { fetch: unchanged("older"), ...script });
    load.passHours(1, { fetch: EMPTY });
    expect([...load.alerted]).toEqual([]);

    load.passHours(1, { fetch: unchanged("older"), write: "2" });
    expect(load.alerts()).toMatch(/^leftovers: .* fetch .* 1.csv; .* since \S+T02:00/);

    load.passHours(1, { fetch: unchanged("older"), write: "3" });
    expect([load.cursor, load.alerts()]).toEqual(["3", ""]);
  },
);

test("at level 11, files that a held run has passed on raise no second alert", async () => {
  const load = await ScriptedLoad.create(GATED, SUCCESS_LEVEL);
  load.passHours(1, { fetch: [FAILED, RESUMED], write: "1" });

  load.passHours(1, { fetch: unchanged("older"), write: "1" });

  expect([load.cursor, load.alerts()]).toEqual(["1", ""]);
});

test("at level 11, a retry raises an alert for a file that the failed attempt may have moved in", async () => {
  const jobs = { fetch: DOWNLOAD, write: { ...STEP, after: "fetch" } };
  const load = await ScriptedLoad.create({ jobs }, SUCCESS_LEVEL);
  load.passHours(1, { fetch: unchanged("touched") });
  load.passHours(1, { fetch: [FAILED, unchanged("older")] });
  expect([...load.alerted]).toEqual([]);

  load.passHours(1, { fetch: [FAILED, unchanged("touched")] });

  expect(load.alerts()).toMatch(/^leftovers: .* fetch .* 1.csv/);
});

test("at level 11, the retry of one element casts no doubt on the files of the others", async () => {
  const load = await ScriptedLoad.create({ ...DOWNLOAD, array: 2 }, SUCCESS_LEVEL);

  load.passHours(1, { load: [unchanged("touched"), FAILED, 0] });

  expect([load.tasks.length, load.alerts()]).toEqual([3, ""]);
});

const OPTIONAL_DUMP = { job: "dump", when: "not_failed" };

test.each([
  ["no other step", {}],
  ["another step with artifacts", { report: DOWNLOAD }],
  ["a step that follows", { report: { ...DOWNLOAD, after: ["list", OPTIONAL_DUMP] }, list: STEP }],
])("runs that have left out their dump displace no dump from keep, with %s", async (_, others) => {
  const jobs = { gate: GATED.jobs.gate, dump: { ...DOWNLOAD, after: "gate" }, ...others };
  const load = await ScriptedLoad.create({ jobs, keep: 2 });
  const stored = () =>
    [1, 2, 3, 4, 5, 6, 7].filter((hour) => !runNotes(load.run(hour)).includes("jobs deleted"));
  load.passHours(3);

  load.passHours(9, { gate: FAILED });
  expect(stored()).toEqual([2, 3]);

  load.passHours(4);
  expect(stored()).toEqual([]);
});

test.each([
  ["a job that matches nothing", {}, "unmatched"],
  ["a job that finds only old files", {}, "unwritten"],
  ["an array that matches nothing", { array: 2 }, "unmatched"],
  ["an array that finds only old files", { array: 2 }, "unwritten"],
] as const)("%s displaces no dump from keep", async (_, fields, kind) => {
  const load = await ScriptedLoad.create({ ...DOWNLOAD, ...fields, keep: 2 });
  const stored = () =>
    [1, 2, 3, 4, 5, 6, 7].filter((hour) => !runNotes(load.run(hour)).includes("jobs deleted"));
  load.passHours(3);

  load.passHours(9, { load: { exitCode: 0, detail: hereNote(kind, ["*.csv"], 1) } });
  expect(stored()).toEqual([2, 3]);

  load.passHours(4);
  expect(stored()).toEqual([]);
});
