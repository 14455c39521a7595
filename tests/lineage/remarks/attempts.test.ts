import { expect, test } from "bun:test";
import { hereNote } from "../../../engine/model/legacy/names-in-note.ts";
import { runNotes } from "../../../engine/ui/view/schedule-text.ts";
import { DAY } from "../weeks/definition.ts";
import { FAILED, ScriptedLoad, STEP } from "./scripted-load.ts";

/** What the record of a run keeps of its attempts. */

const killedProcesses = "1 background process (redis)";
const KILLED = `killed ${killedProcesses}`;
/** As a task host of 1.3.0 words it. */
const detail = `${KILLED} after the command exited: end the script with wait to let background work finish`;
const leaving = (exitCode: number) => ({ exitCode, detail, killedProcesses });
const RETRIED = { ...STEP, retries: { count: 2, backoff: "1s" } };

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
