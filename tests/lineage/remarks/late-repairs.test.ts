import { expect, test } from "bun:test";
import { rerunFlow } from "../../../engine/api/flows/rerun-flow.ts";
import { rerunJob } from "../../../engine/api/reruns/rerun-job.ts";
import { RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { RerunJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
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

function submit(load: ScriptedLoad, hour: number, fields: object) {
  const { context, newId } = load.cluster;
  const request = RerunFlowRequest.fromPartial({
    flow: load.run(hour).flowId ?? "",
    newFlowId: newId(),
    options: {},
    ...fields,
  });
  return rerunFlow(context, ALICE, request);
}

/** Returns the steps that run. */
async function rerun(
  load: ScriptedLoad,
  hour: number,
  fields: object,
  script = {},
): Promise<string[]> {
  successOf(await submit(load, hour, fields));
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

test("a late repair is rejected after a carry step that passes no files", async () => {
  const load = await ScriptedLoad.create({
    jobs: { extract: CARRY, clean: JOBS.load, load: { ...STEP, after: "clean" } },
  });
  const { context, newId } = load.cluster;
  load.passHours(1, { extract: "1", load: FAILED });
  load.passHours(1, { extract: "2" });
  const failed = context.replica.view.jobs.values().find(({ state }) => state === "failed");
  const command = `nl rerun ${load.run(1).flowId}`;
  const hint = `to read them again: ${command} --failed --from-step extract; to continue without that step: ${command} --from-step load`;

  const request = RerunJobRequest.fromPartial({ jobId: failed?.id ?? "", newJobId: newId() });
  expect(await rerunJob(context, ALICE, request)).toMatchObject({ error: { hint } });
  expect(await submit(load, 1, { onlyFailed: true })).toMatchObject({ error: { hint } });

  const again = { onlyFailed: true, options: { fromSteps: ["extract"] } };
  expect(await rerun(load, 1, again)).toEqual(["clean", "extract", "load"]);
});

test("a repair repeats the step that read the bound of its files", async () => {
  const load = await ScriptedLoad.create({
    jobs: { bound: CARRY, fetch: { ...FILES, after: "bound" }, load: { ...STEP, after: "fetch" } },
  });
  load.passHours(1, { bound: "1", load: FAILED });
  load.passHours(1, { bound: "2" });

  const repeated = await rerun(load, 1, { onlyFailed: true }, { bound: "3" });

  expect(repeated).toEqual(["bound", "fetch", "load"]);
});

test.each([
  ["tidy", ALL_BUT_TIDY],
  ["load", ["load"]],
])("the repair of load, if a later run has failed in %s", async (step, expected) => {
  const load = await ScriptedLoad.create({ jobs: JOBS });
  load.passHours(1, { extract: "1", load: FAILED });
  load.passHours(1, { extract: "2", [step]: FAILED });

  expect(await rerun(load, 1, { onlyFailed: true })).toEqual(expected);
});

const PATTERNS = { ...STEP, artifacts: ["*.csv"] };

test.each([
  ["fetch", "artifacts", { fetch: PATTERNS }],
  ["fetch", "artifacts", { bound: STEP, fetch: { ...PATTERNS, ...CARRY } }],
  ["fetch", "once", { fetch: { ...FILES, once: true } }],
  ["mail", "once", { mail: { ...STEP, after: "fetch", once: true } }],
])("a late repair does not repeat %s, which has %s", async (step, field, changes) => {
  const jobs = { bound: CARRY, fetch: FILES, load: { ...STEP, after: "fetch" }, ...changes };
  const load = await ScriptedLoad.create({ jobs });
  const results = (cursor: string) => ({ ["bound" in changes ? "fetch" : "bound"]: cursor });
  load.passHours(1, { ...results("1"), load: FAILED });
  load.passHours(1, results("2"));
  const command = `nl rerun ${load.run(1).flowId}`;

  expect(await submit(load, 1, { onlyFailed: true })).toMatchObject({
    error: {
      message: expect.stringContaining(`step ${step} has ${field}`),
      hint: `to create them again: ${command} --failed --from-step fetch; to use them: ${command} --from-step load`,
    },
  });
  expect(await rerun(load, 1, { options: { fromSteps: ["load"] } })).toEqual(["load"]);
  const again = { onlyFailed: true, options: { fromSteps: ["fetch"] } };
  expect(await rerun(load, 1, again, results("3"))).toContain("fetch");
});

test("a handler that has completed in a later failed run overtakes nothing", async () => {
  const report = { ...STEP, after: [{ job: "load", when: "any" }] };
  const jobs = { extract: { ...PATTERNS, ...CARRY }, load: JOBS.load, report };
  const load = await ScriptedLoad.create({ jobs });
  load.passHours(1, { extract: "1", load: FAILED });
  load.passHours(1, { extract: "2", load: FAILED });

  expect(await rerun(load, 1, { onlyFailed: true })).toEqual(["load", "report"]);
});

test("the hint of a rejected repair reads the bound again, and keeps --current", async () => {
  const fetch = { ...PATTERNS, after: "bound" };
  const load = await ScriptedLoad.create({
    jobs: { bound: CARRY, fetch, load: { ...STEP, after: "fetch" } },
  });
  load.passHours(1, { bound: "1", load: FAILED });
  load.passHours(1, { bound: "2" });
  const command = `nl rerun ${load.run(1).flowId} --current`;

  expect(await submit(load, 1, { onlyFailed: true, options: { current: true } })).toMatchObject({
    error: {
      hint: `to create them again: ${command} --failed --from-step bound --from-step fetch; to use them: ${command} --from-step load`,
    },
  });
});

test("the hint of a rejected repair keeps the completed elements of an array", async () => {
  const array = { ...JOBS.load, array: { count: 2 } };
  const load = await ScriptedLoad.create({
    jobs: { extract: { ...PATTERNS, ...CARRY }, load: array },
  });
  load.passHours(1, { extract: "1", load: FAILED });
  load.passHours(1, { extract: "2" });

  expect(await submit(load, 1, { onlyFailed: true })).toMatchObject({
    error: { hint: expect.stringMatching(/to use them: nl rerun --failed \w+$/) },
  });
});

test.each([
  ["load", 1, "a later run has newer files than those of extract"],
  ["load", 0, "started"],
  ["tidy", 1, "started"],
])("a rerun of the failed job %s after %d later runs: %s", async (step, laterRuns, expected) => {
  const load = await ScriptedLoad.create({ jobs: JOBS });
  const { context, newId } = load.cluster;
  load.passHours(1, { extract: "1", [step]: FAILED });
  load.passHours(laterRuns, { extract: "2" });
  const failed = context.replica.view.jobs.values().find(({ state }) => state === "failed");

  const request = RerunJobRequest.fromPartial({ jobId: failed?.id ?? "", newJobId: newId() });
  const result = await rerunJob(context, ALICE, request);

  expect(result.ok ? "started" : result.error.message).toContain(expected);
});

test("a failed rerun does not move the range back", async () => {
  const load = await ScriptedLoad.create({
    jobs: { load: STEP, report: { ...STEP, after: "load" } },
  });
  load.passHours(2);

  await rerun(load, 2, { options: { onlyStep: "report" } }, { report: FAILED });
  load.passHours(1);

  expect(Date.parse(load.tasks[0]?.env["NL_PREVIOUS_AT"] ?? "")).toBe(Date.parse(timeOfHour(2)));
});
