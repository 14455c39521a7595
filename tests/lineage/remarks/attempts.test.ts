import { expect, test } from "bun:test";
import { overview } from "../../../engine/api/history/overview.ts";
import { scheduleSummaries } from "../../../engine/api/history/schedule-summaries.ts";
import type { Sliced } from "../../../engine/api/history/slices.ts";
import { hereNote } from "../../../engine/model/legacy/names-in-note.ts";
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

test("the words of that note alone cause no remark", async () => {
  const load = await ScriptedLoad.create(STEP);

  load.passHours(1, { load: { exitCode: 0, detail } });

  expect(load.text()).toBe("completed");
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

const DOWNLOAD = { ...RETRIED, artifacts: ["*.csv"], notify: "command" };

const OPTIONAL_DUMP = { job: "dump", when: "not_failed" };

test.each([
  ["no other step", {}],
  ["another step with artifacts", { report: DOWNLOAD }],
  ["a step that follows", { report: { ...DOWNLOAD, after: ["list", OPTIONAL_DUMP] }, list: STEP }],
])("runs that have left out their dump displace no dump from keep, with %s", async (_, others) => {
  const jobs = {
    gate: { ...STEP, allow_failure: true },
    dump: { ...DOWNLOAD, after: "gate" },
    ...others,
  };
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
