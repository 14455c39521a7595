import { expect, test } from "bun:test";
import { TEST_JOB_NAME } from "../../../model/jobs/test-job.ts";
import { frame } from "../frame.ts";
import { lineText } from "../line.ts";
import type { Model } from "../model.ts";
import { press } from "../press.ts";
import { listedSchedules } from "../schedule-selection.ts";
import { listedJobs, listedNodes } from "../selection.ts";
import { NOW, sampleJob, sampleModel, sampleStatus } from "../testing/sample-model.ts";
import { sampleSchedules } from "../testing/sample-schedules.ts";
import { INITIAL_UI, type UiState } from "../ui-state.ts";

const after = (model: Model, ...keys: readonly string[]): UiState =>
  keys.reduce((ui, key) => press(ui, key, model).ui, INITIAL_UI);

const filtering = (text: string): readonly string[] => [...`/${text}`, "return"];

/** The keys that lead from any page to each top-level list. */
const LISTS: Readonly<Record<string, readonly string[]>> = {
  cluster: ["1"],
  activity: ["1", "G", "down"],
  ...Object.fromEntries(
    ["jobs", "schedules", "flows", "queue", "dead-letters", "events"].map((view, at) => [
      view,
      [String(at + 2)],
    ]),
  ),
};

test.each(Object.entries(LISTS))("a filter stays in the list %s", (view, keys) => {
  const model = sampleModel();
  const filtered = [...keys, ...filtering("zebra")];

  const others = Object.entries(LISTS).filter(([other]) => other !== view);

  expect(after(model, ...filtered)).toMatchObject({ view, filterText: "zebra" });
  for (const [other, way] of others) {
    expect(after(model, ...filtered, ...way)).toMatchObject({ view: other, filterText: "" });
    expect(after(model, ...filtered, ...way, ...keys)).toMatchObject({ view, filterText: "zebra" });
  }
  expect(after(model, ...filtered, "escape")).toMatchObject({ view, filterText: "" });
});

test("a filter of nodes leaves the jobs, and an action applies to a listed node", () => {
  const model = sampleModel();

  const ui = after(model, ...filtering("n3"));

  expect(listedNodes(ui, model).map(({ id }) => id)).toEqual(["n3"]);
  expect(listedJobs(ui, model)).toHaveLength(model.jobs.size);
  expect(press(ui, "u", model).effects).toEqual([{ kind: "undrain", nodeId: "n3" }]);
  expect(press(after(model, ...filtering("zebra")), "u", model).effects).toEqual([]);
});

function withJobs(jobs: Readonly<Record<string, readonly [string, string]>>): Model {
  const model = sampleModel();
  model.jobs.clear();
  for (const [id, [name, state]] of Object.entries(jobs)) {
    const job = sampleJob(id, { state });
    model.jobs.set(id, { ...job, spec: job.spec && { ...job.spec, name } });
  }
  return model;
}

const found = (model: Model, text: string): readonly string[] =>
  listedJobs(after(model, "2", ...filtering(text)), model)
    .map(({ id }) => id)
    .sort();

test("a short word matches names, and no ID by chance", () => {
  const model = withJobs({ aaaaaaaaaaaa: ["m1", "running"], bbbbm1cdefgh: ["m2", "running"] });

  expect(found(model, "m1")).toEqual(["aaaaaaaaaaaa"]);
  expect(["bbbb", "m1cdef", "id:bb"].flatMap((text) => found(model, text))).toEqual(
    Array(3).fill("bbbbm1cdefgh"),
  );
});

test("nl's own test jobs are listed if they fail, run or are searched for", () => {
  const states = ["cancelled", "completed", "failed", "running"];
  const model = withJobs(
    Object.fromEntries(states.map((state) => [state, [TEST_JOB_NAME, state]])),
  );

  expect(found(model, "")).toEqual(["failed", "running"]);
  expect(found(model, "cluster-add")).toEqual(states);
});

test("schedules with problems are listed first", () => {
  const alerts = [{ schedule: "etl", kind: "stuck", since: 1, detail: "" }];
  const states = [
    { state: "skipped" },
    { state: "held" },
    { state: "alerting", alerts },
    { state: "failed" },
  ];
  const schedules = states.flatMap((fields) =>
    sampleSchedules()
      .slice(0, 1)
      .map((one) => ({ ...one, ...fields })),
  );

  expect(listedSchedules({ ...INITIAL_UI, schedules })).toEqual(schedules.toReversed());
});

test("the first screen keeps its parts, and adds the next run", () => {
  const model = sampleModel();
  model.status = { ...sampleStatus(), nextRun: { schedule: "x".repeat(90), at: NOW + 300_000 } };

  const lines = frame({ model, ui: INITIAL_UI, size: INITIAL_UI.size, now: NOW }).map(lineText);

  expect(lines[0]).toMatch(/leader n1 .* commit 48,213/);
  expect(lines[2]).toMatch(/^── next run x+… in 5m\S* ─+ running 1 {2}queued 1 ─$/);
  expect(lines.at(-1)).toMatch(/d drain .* t transfer leader/);
});
