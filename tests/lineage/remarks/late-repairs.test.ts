import { expect, test } from "bun:test";
import { rerunFlow } from "../../../engine/api/flows/rerun-flow.ts";
import { FORWARD_RANGE_LEVEL } from "../../../engine/model/feature-level.ts";
import { EMPTY_REPORT, NO_FILES } from "../../../engine/model/files/file-report.ts";
import { RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { ALICE } from "../api-cluster.ts";
import { successOf } from "../loads/load-cluster.ts";
import { CARRY, FAILED, ScriptedLoad, STEP, timeOfHour } from "./scripted-load.ts";

const FILES = { ...STEP, outputs: "optional" };
const JOBS = {
  rates: FILES,
  extract: { ...FILES, ...CARRY },
  load: { ...STEP, after: "extract" },
  report: { ...STEP, after: ["extract", "rates"] },
  tidy: STEP,
};
const ALL_BUT_TIDY = ["extract", "load", "rates", "report"];

/** Returns the steps that run. */
async function rerun(
  load: ScriptedLoad,
  hour: number,
  fields: object,
  script = {},
): Promise<string[]> {
  const { context, newId } = load.cluster;
  const request = RerunFlowRequest.fromPartial({
    flow: load.run(hour).flowId ?? "",
    newFlowId: newId(),
    options: {},
    ...fields,
  });
  successOf(await rerunFlow(context, ALICE, request));
  load.settle({ extract: "3", ...script });
  return load.tasks.map(({ name }) => name).sort();
}

test.each([
  ["load", "a later run has moved the cursor", 1, ALL_BUT_TIDY],
  ["load", "no later run has", 0, ["load"]],
  ["tidy", "a later run has moved the cursor", 1, ["tidy"]],
])("the repair of %s, if %s", async (step, _, laterRuns, expected) => {
  const load = await ScriptedLoad.create({ jobs: JOBS });
  load.passHours(1, { extract: "1", [step]: FAILED });
  load.passHours(laterRuns, { extract: "2" });

  expect(await rerun(load, 1, { onlyFailed: true })).toEqual(expected);
});

test.each([
  [1, ALL_BUT_TIDY],
  [0, ["load"]],
])(
  "a failed backfill of a passed time is repaired after %d later runs",
  async (laterRuns, expected) => {
    const load = await ScriptedLoad.create({ jobs: JOBS });
    load.passHours(1, { extract: "1" });
    await load.backfill(0, 0, { extract: "1", load: FAILED });
    load.passHours(laterRuns, { extract: "2" });

    expect(await rerun(load, 0, { onlyFailed: true })).toEqual(expected);
  },
);

const PATTERNS = { here: "/data", artifacts: ["*.csv"] };

test.each([
  ["has left the earlier files out", PATTERNS, "earlier", ["load"]],
  ["has found them unchanged", PATTERNS, "unchanged", ["load"]],
  ["has written all its matches", PATTERNS, "", ["fetch", "load"]],
  ["has resumed them", { ...PATTERNS, resumes: true }, "unchanged", ["fetch", "load"]],
  ["has once", { ...FILES, once: true }, "", ["load"]],
])("a late repair, if the later run of fetch %s", async (_, fields, kind, expected) => {
  const load = await ScriptedLoad.create({
    jobs: { bound: CARRY, fetch: { ...STEP, ...fields }, load: { ...STEP, after: "fetch" } },
  });
  const groups = kind === "" ? [] : [{ kind, count: 1, names: ["monday.csv"] }];
  const fetch = { exitCode: 0, fileReport: { ...EMPTY_REPORT, patterns: [NO_FILES], groups } };
  load.passHours(1, { bound: "1", load: FAILED });
  load.passHours(1, { bound: "2", fetch });

  expect(await rerun(load, 1, { onlyFailed: true })).toEqual(expected);
});

test.each([
  [FORWARD_RANGE_LEVEL, 2],
  [FORWARD_RANGE_LEVEL - 1, 1],
])(
  "at level %d, the range after a failed rerun of hour 2 starts at hour %d",
  async (level, hour) => {
    const load = await ScriptedLoad.create(
      { jobs: { load: STEP, report: { ...STEP, after: "load" } } },
      level,
    );
    load.passHours(2);

    await rerun(load, 2, { options: { onlyStep: "report" } }, { report: FAILED });
    load.passHours(1);

    expect(Date.parse(load.tasks[0]?.env["NL_PREVIOUS_AT"] ?? "")).toBe(
      Date.parse(timeOfHour(hour)),
    );
  },
);
