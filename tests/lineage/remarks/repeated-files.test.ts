import { describe, expect, test } from "bun:test";
import { rerunFlow } from "../../../engine/api/flows/rerun-flow.ts";
import { SUCCESS_LEVEL } from "../../../engine/model/feature-level.ts";
import { type HereNoteKind, hereNote } from "../../../engine/model/legacy/names-in-note.ts";
import { RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { ALICE } from "../api-cluster.ts";
import { successOf } from "../loads/load-cluster.ts";
import { CARRY, FAILED, ScriptedLoad, STEP } from "./scripted-load.ts";

type Script = Parameters<ScriptedLoad["settle"]>[0];

const fetch = { ...STEP, here: "/data", artifacts: ["*.csv"], notify: "command" };
const createLoad = (write: object = CARRY) =>
  ScriptedLoad.create({ jobs: { fetch, write: { ...write, after: "fetch" } } }, SUCCESS_LEVEL);

const leavingOut = (kind: HereNoteKind, ...names: string[]): Script => ({
  fetch: { exitCode: 0, detail: hereNote(kind, names, names.length) },
  write: "1",
});
const [FIRST, SECOND] = [leavingOut("older", "0.csv"), leavingOut("older", "0.csv", "1.csv")];

const rerun = (fields: object) => async (load: ScriptedLoad, script: Script) => {
  const ids = { flow: load.run().flowId ?? "", newFlowId: load.cluster.newId() };
  const request = RerunFlowRequest.fromPartial({ ...ids, ...fields });
  successOf(await rerunFlow(load.cluster.context, ALICE, request));
  load.settle(script);
};
const rerunFrom = (fromSteps: string[]) => rerun({ options: { fromSteps } });
const backfill = (load: ScriptedLoad, script: Script) => load.backfill(1, 1, script);

test.each([
  ["a full rerun", rerunFrom([]), { write: FAILED }, SECOND],
  ["a rerun from the step", rerunFrom(["fetch"]), { write: FAILED }, SECOND],
  ["a backfill", backfill, { write: FAILED }, SECOND],
  ["a backfill of a failed step", backfill, { fetch: FAILED }, SECOND],
  ["a full rerun after a move", rerunFrom([]), { fetch: FAILED }, leavingOut("touched", "1.csv")],
])("%s raises an alert for the files of the failed run", async (_, repeat, failure, script) => {
  for (const write of [CARRY, STEP]) {
    const load = await createLoad(write);
    load.passHours(1, { ...FIRST, ...failure });

    await repeat(load, script);

    expect(load.alerts()).toMatch(/^leftovers: .* missing files: fetch .* 1.csv/);
  }
});

test.each([
  ["does not repeat the step", ["write"], { write: FAILED }, SECOND],
  ["writes all its files again", [], { write: FAILED }, FIRST],
  ["resumes the failed step", ["fetch"], { fetch: FAILED }, FIRST],
  ["follows a success", [], {}, SECOND],
])("old files raise no alert in a rerun that %s", async (_, steps, failure, script) => {
  const load = await createLoad();
  load.passHours(1, { ...FIRST, ...failure });

  await rerunFrom(steps)(load, script);

  expect([load.cursor, ...load.alerted]).toEqual(["1"]);
});

test("a further rerun ends the alert only if it keeps the files", async () => {
  const load = await createLoad();
  load.passHours(1, { write: FAILED });
  await rerunFrom([])(load, FIRST);

  await rerunFrom([])(load, FIRST);
  expect(load.alerts()).toStartWith("leftovers");

  await rerunFrom([])(load, { write: "1" });
  expect(load.alerts()).toBe("");
});

test("a run from a cursor that a user has set raises an alert for unchanged files", async () => {
  const load = await createLoad();
  load.passHours(1, FIRST);

  successOf(await load.start({ previousResult: "0" }, SECOND));
  expect(load.alerts()).toStartWith("leftovers");

  load.passHours(1, SECOND);
  expect(load.alerts()).toBe("");
});

const createArrayLoad = (write: object = CARRY) =>
  ScriptedLoad.create(
    {
      jobs: { fetch: { ...fetch, array: 2 }, write: { ...write, after: "fetch" } },
    },
    SUCCESS_LEVEL,
  );
const finding = (...names: string[]) => ({
  exitCode: 0,
  detail: hereNote("older", names, names.length),
});
/** The second element always finds the file of the first one. */
const IN_EMPTY_DIRECTORY: Script = { fetch: [0, finding("a1.csv")], write: "1" };
const AFTER_ONE_RUN: Script = {
  fetch: [finding("a1.csv"), finding("a1.csv", "a2.csv")],
  write: "2",
};
const nextRun = async (load: ScriptedLoad, script: Script) => load.passHours(1, script);

describe.each([
  ["the next run", nextRun],
  ["a full rerun", rerunFrom([])],
  ["a backfill", backfill],
])("with an array, %s", (_, repeat) => {
  test.each([
    ["a failed load", { write: FAILED }],
    ["a failed element", { fetch: [0, FAILED] }],
  ])("raises an alert for the files of %s", async (_, failure) => {
    const load = await createArrayLoad();
    load.passHours(1, { ...IN_EMPTY_DIRECTORY, ...failure });

    await repeat(load, AFTER_ONE_RUN);

    expect(load.alerts()).toMatch(/^leftovers: .* missing files: .*fetch .* a1.csv/);
  });

  test("raises none for the files of its own elements", async () => {
    const load = await createArrayLoad();
    load.passHours(1, { ...IN_EMPTY_DIRECTORY, write: FAILED });

    await repeat(load, IN_EMPTY_DIRECTORY);

    expect([load.cursor, ...load.alerted]).toEqual(["1"]);
  });
});

test("the old files of an array cause no remark after a success", async () => {
  const load = await createArrayLoad();
  load.passHours(1, IN_EMPTY_DIRECTORY);

  load.passHours(1, AFTER_ONE_RUN);

  expect([load.text(), ...load.alerted]).toEqual(["completed"]);
});

test.each([
  ["a full rerun", rerunFrom([])],
  ["a backfill", backfill],
])("%s of a success names the files that its array did not keep", async (_, repeat) => {
  const load = await createArrayLoad();
  load.passHours(1, IN_EMPTY_DIRECTORY);

  await repeat(load, AFTER_ONE_RUN);

  expect(load.text()).toContain("fetch did not keep unchanged files: a1.csv");
  expect([...load.alerted]).toEqual([]);
});

test("without a cursor, only the run after a failure names the old files of its array", async () => {
  const load = await createArrayLoad(STEP);
  load.passHours(1, { ...IN_EMPTY_DIRECTORY, write: FAILED });

  load.passHours(2, AFTER_ONE_RUN);

  expect(load.text(2)).toContain("fetch did not keep unchanged files: a1.csv");
  expect(load.text(3)).toBe("completed");
});

test("a backfill raises an alert for the file of a first element that failed", async () => {
  const load = await createArrayLoad(STEP);
  load.passHours(1, { fetch: [FAILED, finding("a1.csv")] });

  await backfill(load, AFTER_ONE_RUN);

  expect(load.alerts()).toMatch(/^leftovers: .* a1.csv/);
});

test.each([
  ["first", [FAILED, finding("0.csv")]],
  ["last", [finding("0.csv"), FAILED]],
])("a rerun of only the %s element raises no alert for old files", async (_, ends) => {
  const load = await createArrayLoad();
  load.passHours(1, { fetch: ends });

  await rerun({ onlyFailed: true })(load, { fetch: finding("0.csv", "a1.csv"), write: "1" });

  expect([load.tasks.length, load.cursor, ...load.alerted]).toEqual([2, "1"]);
});
