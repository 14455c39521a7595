import { expect, test } from "bun:test";
import {
  GetAttentionResponse,
  GetOverviewResponse,
  ScheduleRun,
} from "../../../../proto/gen/nl/v1/history.ts";
import { JobSpec } from "../../../../proto/gen/nl/v1/spec.ts";
import type { Job } from "../../../client/client.ts";
import { EVERYTHING } from "../../../model/jobs/job-filter.ts";
import { cellWidth } from "../format.ts";
import { frame } from "../frame.ts";
import { jobRows, NEWEST_FIRST } from "../job-order.ts";
import { lineText, type Size } from "../line.ts";
import type { Model, Polled } from "../model.ts";
import { createModel } from "../model.ts";
import { nodeNotes } from "../node-notes.ts";
import { type Pressed, press } from "../press.ts";
import { firingText } from "../schedule-text.ts";
import { expectGolden } from "../testing/expect-golden.ts";
import { largeModel } from "../testing/large-model.ts";
import { orderModel } from "../testing/order-model.ts";
import { NOW, sampleJob, sampleModel, sampleNode } from "../testing/sample-model.ts";
import { sampleSchedules } from "../testing/sample-schedules.ts";
import { INITIAL_UI, type UiState } from "../ui-state.ts";
import { usageBar } from "../usage/usage-bar.ts";

const SMALL = { columns: 80, rows: 24 };
const WIDE = { columns: 200, rows: 55 };
const [GIB, HOUR] = [2 ** 30, 3_600_000];

const DAY = Date.UTC(2026, 10, 20, 2, 15);

const job = (name: string, change: Partial<Job>, spec: Partial<JobSpec> = {}): Job =>
  sampleJob(name.padEnd(12, "0"), {
    reason: "",
    ...change,
    spec: JobSpec.fromPartial({
      name,
      command: ["./run"],
      cpuMillis: 500,
      memoryBytes: GIB,
      ...spec,
    }),
  });

const ran = (state: string, ago: number): Partial<Job> => ({
  state,
  nodeId: "n1",
  startedAt: NOW - ago - 1_000,
  finishedAt: NOW - ago,
});
const failed = (ago: number) => ({ ...ran("failed", ago), reason: "exit-code", exitCode: 4 });

const TRAIN = job(
  "train",
  {
    state: "running",
    nodeId: "n1",
    startedAt: NOW - HOUR,
    flow: "f1",
    origin: { flowId: "f1", name: "nightly", timezone: "" },
  },
  { driver: "process" },
);
const BACKUP = job("backup", { ...failed(5 * HOUR), detail: "artifacts: nothing matches *.gz" });
const GPU = job("gpu", { reason: "queued" }, { gpus: "1" });
const GPU_REASON = "waiting for a node that offers GPUs";

/** A long job and last night's failure, followed by more heartbeats than fit on a screen. */
function morning(jobs: readonly Job[] = [], polled: Partial<Polled> = {}): Model {
  const model = sampleModel();
  const beats = Array.from({ length: 60 }, (_, at) =>
    job("ping", {
      ...ran("completed", at * 1_000),
      id: `ping${10_000_000 + at}`,
      schedule: "heartbeat",
      submittedIndex: 50_000 - at,
    }),
  );
  model.jobs.clear();
  for (const one of [TRAIN, GPU, ...beats, ...jobs]) model.jobs.set(one.id, one);
  const n1 = {
    nodeId: "n1",
    cpuMillis: 2_000,
    memoryBytes: 8 * GIB,
    cpuReservedMillis: 500,
    memoryReservedBytes: 4 * GIB,
  };
  const train = {
    jobId: TRAIN.id,
    attemptId: "",
    nodeId: "n1",
    cpuReservedMillis: 500,
    memoryReservedBytes: GIB,
  };
  model.polled = {
    usage: {
      nodes: new Map([
        ["n1", { ...n1, cpuUsedMillis: 1_500, memoryUsedBytes: 2 * GIB }],
        ["n2", { ...n1, nodeId: "n2" }],
      ]),
      jobs: new Map([[TRAIN.id, { ...train, cpuUsedMillis: 420, memoryUsedBytes: GIB / 4 }]]),
    },
    overview: GetOverviewResponse.fromPartial({ until: NOW, failed: [BACKUP], failedTotal: 1 }),
    attention: GetAttentionResponse.fromPartial({ jobs: [BACKUP], jobsTotal: 1 }),
    queueReasons: new Map([[GPU.id, GPU_REASON]]),
    ...polled,
  };
  return model;
}

const RUNS = [
  { scheduledAt: DAY + 24 * HOUR, outcome: "skipped", detail: "01k0flowaaaa" },
  {
    scheduledAt: DAY,
    outcome: "started",
    state: "failed",
    flowId: "01k0flowaaaa",
    cause: "time",
    durationMillis: 754_000,
    steps: [
      { name: "load", jobId: "load00000000", state: "completed" },
      { name: "merge", jobId: "merge0000000", state: "failed" },
    ],
  },
].map((run) => ScheduleRun.fromPartial(run));

const LOADED: UiState = {
  ...INITIAL_UI,
  schedules: sampleSchedules(),
  runs: { scheduleName: "backup", rows: RUNS },
  flows: [
    {
      ...orderModel().flow.info,
      id: "01k0flowbbbb",
      state: "failed",
      failedStep: "compile",
      scheduledAt: DAY,
      timezone: "Asia/Tokyo",
      startedAt: 1_000,
      finishedAt: 8_000,
    },
    orderModel().flow.info,
  ],
  queue: {
    rows: [
      {
        id: GPU.id,
        name: "gpu",
        position: 1,
        priority: 50,
        principal: "",
        submittedAt: NOW,
        waitingFor: GPU_REASON,
      },
    ],
    total: 1,
  },
  deadLetters: { rows: [BACKUP], total: 1 },
  log: {
    jobId: TRAIN.id,
    lines: ["epoch 1", "epoch 2"],
    partial: "",
    dropped: 0,
    state: "reading",
    note: "",
  },
};

const after = (model: Model, keys: readonly string[], size: Size = SMALL): Pressed =>
  keys.reduce<Pressed>(({ ui }, key) => press(ui, key, model), {
    ui: { ...LOADED, size },
    effects: [],
  });

const draw = (model: Model, keys: readonly string[] = [], size: Size = SMALL): readonly string[] =>
  frame({ model, ui: after(model, keys, size).ui, size, now: NOW }).map(lineText);

const text = (...scene: Parameters<typeof draw>): string => draw(...scene).join("\n");

const urgent = (model: Model): readonly string[] =>
  draw(model, ["2"]).flatMap((line) => /^!. ([a-z]+)/.exec(line)?.[1] ?? []);

const PAGES = [
  ["morning", [], SMALL],
  ["morning-wide", ["G", "down"], WIDE],
  ["flows", ["4"], SMALL],
  ["runs", ["3", "return"], SMALL],
  ["queue", ["5"], SMALL],
  ["dead-letters", ["6"], SMALL],
] as const;

test.each(PAGES)("%p matches its golden frame, and fits every size", async (name, keys, size) => {
  await expectGolden(name, draw(morning(), keys, size));
  for (const other of [{ columns: 60, rows: 16 }, { columns: 160, rows: 16 }, WIDE]) {
    const lines = draw(morning(), keys, other);

    expect(lines).toHaveLength(other.rows);
    expect(Math.max(...lines.map(cellWidth))).toBeLessThanOrEqual(other.columns);
  }
});

test.each([
  ["1", /backup[\s\S]*nightly › train.*\n.*gpu.*\n.*heartbeat › ping/],
  ["2", /backup.*\n.*┌ nightly.*\n.*│ train.*\n.*gpu.*\n.*heartbeat › ping/],
])("page %s lists failed, running and pending jobs before newer ones", (key, order) => {
  expect(text(morning(), [key])).toMatch(order);
});

test("a failure needs no attention once the watch reports its rerun", () => {
  expect(urgent(morning())).toEqual(["backup"]);
  expect(urgent(morning([{ ...BACKUP, newerRun: "other0000000" }]))).toEqual([]);
});

test("many failures are counted, and leave the running jobs on the first page", () => {
  const jobs = Array.from({ length: 50 }, (_, at) => job(`bad${at}x`, failed(-1 - at)));
  const attention = GetAttentionResponse.fromPartial({ jobs, jobsTotal: 51 });

  expect(text(morning(jobs, { attention }))).toMatch(/in all: 51 failed runs.*nightly › train/s);
});

test("a late job is listed with its usual duration", () => {
  const overdue = [{ job: TRAIN, usualMillis: 600_000 }];
  const model = morning([], {
    overview: GetOverviewResponse.fromPartial({ until: NOW, overdue, overdueTotal: 1 }),
    attention: null,
  });

  expect(urgent(model)).toEqual(["train"]);
  expect(text(model, [], WIDE)).toMatch(/ 1 late.*late: usually takes 10m/s);
});

test.each([
  [6, 2, "██▀▀▀▀····"],
  [2, 6, "██▄▄▄▄····"],
  [undefined, 3, "▄▄▄·······"],
  [0.01, 0, "▀·········"],
  [30, 20, "██████████"],
])("the bar of %p used and %p reserved out of 10 is %s", (used, reserved, bar) => {
  expect(lineText(usageBar({ used, reserved, total: 10 }, 10))).toBe(bar);
});

test("usage that was not measured is not displayed as 0", () => {
  expect(text(morning())).toMatch(/n2 .*▄·+ +- ▄+·+ +- /);
  expect(text(morning([], { usage: null }))).not.toContain("%");
});

test("the selected node stays visible in a large cluster, and so do the jobs", () => {
  const model = morning();
  for (let at = 10; at < 60; at += 1) model.nodes.set(`w${at}`, sampleNode(`w${at}`));

  expect(text(model, ["G"])).toMatch(/> w59.*servers up.*train/s);
});

test("the cursor moves from the nodes to the jobs and back, and keys follow it", () => {
  const toJobs = ["G", "down"];

  expect(after(morning(), [...toJobs, "x", "y"]).effects).toEqual([
    { kind: "cancel", jobIds: [TRAIN.id] },
  ]);
  expect(after(morning(), [...toJobs, "d"]).ui.dialog).toBeNull();
  expect(after(morning(), [...toJobs, "up", "d", "y"]).effects).toEqual([
    { kind: "drain", requests: [expect.objectContaining({ nodeId: "n3" })] },
  ]);
});

test("the side pane shows only the selected job's output, and can be closed", () => {
  expect(text(morning(), ["2", "down"], WIDE)).toMatch(/│ flow nightly.*0.42 used.*│ epoch 2/s);
  expect(text(morning(), ["2"], WIDE)).not.toContain("epoch");
  expect(text(morning(), ["2", "down", "p"], WIDE)).not.toContain("epoch");
});

test("the pages for flows, the queue and dead letters act on their rows", () => {
  expect(after(morning(), ["4", "return"]).ui).toMatchObject({
    view: "flow",
    flowId: "01k0flowaaaa",
  });
  expect(after(morning(), ["4", "return", "q"]).ui.view).toBe("flows");
  expect(after(morning(), ["5", "h"]).effects).toEqual([{ kind: "hold", jobIds: [GPU.id] }]);
  expect(after(morning(), ["6", "r"]).effects).toMatchObject([
    { kind: "plan-rerun", jobIds: [BACKUP.id] },
  ]);
  expect(after(morning(), ["6", "d", "y"]).effects).toEqual([
    { kind: "drop", jobIds: [BACKUP.id] },
  ]);
});

test("marks of another page are not acted on", () => {
  expect(after(morning(), ["2", "A", "6", "d", "y"]).effects).toEqual([
    { kind: "drop", jobIds: [BACKUP.id] },
  ]);
});

test("reasons give the cause: the exit code, or what the scheduler waits for", () => {
  expect(text(morning(), ["2"])).toContain("exit code 4; artifacts: nothing matches");
  expect(text(morning(), ["2", "down", "down"])).toContain(GPU_REASON);
});

test("a job without a container shows its driver instead of an image", () => {
  expect(text(morning(), ["2", "down", "return"])).toContain(" driver process ");
});

test("the node screen omits internal labels", () => {
  const model = morning();
  model.nodes.set("n1", sampleNode("n1", { labels: { "nl.user/root": "", disk: "ssd" } }));

  expect(text(model, ["return"])).toMatch(/labels +disk=ssd$/m);
});

test.each(["1", "2", "5", "6"])("the help of page %s fits 80×24", (key) => {
  expect(text(morning(), [key, "?"])).toMatch(/ctrl-c +quit/);
});

test("a schedule opens its runs, and a run opens its flow on the failed step", () => {
  const toRun = ["3", "return", "down", "return"];

  expect(after(morning(), toRun).ui).toMatchObject({ view: "flow", jobId: "merge0000000" });
  expect(text(morning(), [...toRun, "q"])).toMatch(/> 2026-11-20 02:15 +✗ failed +12m34s/);
  expect(text(morning(), ["3", "return", "return"])).toContain("this run has no stored jobs");
  expect(text(morning(), ["3", "down", "return"])).not.toContain("failed");
});

test("a run has one state", () => {
  const jobs = ["completed", "running", "pending"].map((state) => ({ state }));
  const firing = { outcome: "started", detail: "", jobs };

  expect(firingText({ ...firing, flowState: "running" })).toBe("running");
  expect(firingText({ ...firing, flowState: "" })).toBe("running");
});

const step = (name: string, day: number, change: Partial<Job>): Job =>
  job(name, {
    id: `${name}${day}`.padEnd(12, "x"),
    flow: `flow${day}`,
    schedule: "etl",
    scheduledAt: DAY + day * 24 * HOUR,
    origin: { flowId: `flow${day}`, name: "etl", timezone: "UTC" },
    ...change,
  });

test("the job list groups interleaved runs, and a heading stays above its jobs", () => {
  const steps = Array.from({ length: 60 }, (_, at) =>
    step(`s${at}d`, at % 2, ran("completed", -1_000 - at)),
  );
  const model = morning(steps);
  const keys = ["2", "/", ..."etl", "return"];

  expect(text(model, keys)).toMatch(
    /┌ etl {2}2026-11-21 02:15 {2}flow1 {2}30 jobs\n.*s59d.*\n.*s57d/,
  );
  expect(draw(model, [...keys, "G"])[4]).toContain("┌ etl  2026-11-20 02:15");
});

test("the failed day of a backfill is listed with its date", () => {
  const attention = GetAttentionResponse.fromPartial({ jobs: [step("load", 0, failed(HOUR))] });

  expect(text(morning([], { attention }))).toMatch(/✗ job +etl 11-20 › load +1h {2}failed: exit 4/);
});

test("a job that has been rerun is listed only by its ID, with a note", () => {
  const again = job("again", { ...ran("completed", 0), rerunOf: "first0000000" });
  const first = job("first", { ...failed(1_000), newerRun: again.id });
  const byId = ["2", "/", ..."id:first", "return", "return"];

  expect(text(morning([first, again]), ["2"])).not.toContain("first0");
  expect(text(morning([first]), ["2"])).toContain("first0");
  expect(text(morning([first, again]), byId)).toContain(`has a newer run: ${again.id}`);
});

test("the table of elements has the latest run of each", () => {
  const model = createModel(NOW);
  const again = job("new", { array: "b", arrayIndex: 1, submittedOrder: 3 });
  const runs = [
    job("old", { ...failed(9), array: "a", arrayIndex: 1, submittedOrder: 2, newerRun: again.id }),
    job("kept", { ...ran("completed", 9), array: "a", arrayIndex: 0, submittedOrder: 1 }),
    again,
  ];
  for (const one of runs) model.jobs.set(one.id, one);

  const rows = jobRows(model, { filter: EVERYTHING, sort: NEWEST_FIRST });

  expect(rows.map(({ spec }) => spec?.name)).toEqual(["kept", "new"]);
});

test("an array shows its failures while it runs, and its progress when cancelled", () => {
  const elements = { total: 200, created: 30, completed: 9, failed: 3, cancelled: 0 };
  const running = job("map", { state: "running", elements });
  const cancelled = job("cut", {
    ...ran("cancelled", -1),
    elements: { ...elements, failed: 0, cancelled: 191 },
  });
  const model = morning([running, cancelled]);

  expect(text(model, ["2", "/", ..."state:failed", "return"])).toContain("running 12/200 ✗3");
  expect(text(model, ["2"])).toContain("cancelled 9/200");
});

test("200 nodes are listed with problems first, in natural order, and with whole names", async () => {
  const model = largeModel();

  await expectGolden("many-nodes", draw(model, [], { columns: 80, rows: 40 }));
  expect(draw(model, [], { columns: 60, rows: 16 }).join("\n")).toMatch(
    /-9 .*\n.*-120 .*servers up/s,
  );
  expect(text(model, ["G"])).toMatch(/worker-197 .*\n > gpu-worker-150 /);
});

test("one note names many affected nodes", () => {
  const nodes = [...largeModel().nodes.values()].map((node) => ({ ...node, lowDisk: true }));

  expect(nodeNotes(nodes, NOW)).toEqual([
    expect.stringContaining("gpu-worker-9 is down"),
    expect.stringContaining("gpu-worker-120 is down"),
    expect.stringContaining("gpu-worker-8 and 188 more: disk full"),
  ]);
});
