import { expect, test } from "bun:test";
import { runsTier } from "../../../tests/support/tier.ts";
import { HOST_LABEL } from "../../model/jobs/constraints.ts";
import { drainDialog } from "./drain-dialog.ts";
import { frame } from "./frame.ts";
import { NEWEST_FIRST } from "./job-order.ts";
import { BINDINGS } from "./keymap.ts";
import { createModel, type Model, reduce } from "./model.ts";
import { paste, press } from "./press.ts";
import { listedJobs, selectedJob } from "./selection.ts";
import { busyModel } from "./testing/busy-model.ts";
import { orderModel } from "./testing/order-model.ts";
import { pressAnswered } from "./testing/press-answered.ts";
import { NOW, sampleJob, sampleModel, sampleStatus } from "./testing/sample-model.ts";
import { type Effect, INITIAL_UI, type UiState } from "./ui-state.ts";

function run(
  model: Model,
  ...keys: readonly string[]
): {
  readonly ui: UiState;
  readonly effects: readonly Effect[];
} {
  let ui: UiState = { ...INITIAL_UI, sort: NEWEST_FIRST };
  const effects: Effect[] = [];
  for (const key of keys) {
    const pressed = pressAnswered(ui, key, model);
    ui = pressed.ui;
    effects.push(...pressed.effects);
  }
  return { ui, effects };
}

test("no two bindings conflict within a view", () => {
  for (const view of new Set(BINDINGS.flatMap(({ views }) => views))) {
    const keys = BINDINGS.filter(({ views }) => views.includes(view)).flatMap((one) => one.keys);

    expect(new Set(keys).size).toBe(keys.length);
  }
});

const UNCHANGED = { keepDeadline: true, keepMessage: true, noDeadline: false };
const N2 = { nodeId: "n2", deadlineMillis: 3_600_000, message: "", ...UNCHANGED };
const DRAIN_N2 = { kind: "drain", requests: [N2] } as const;

test("the drain dialog takes more nodes, a deadline and a reason, and warns of the quorum", () => {
  const fields = ["down", ..." n3", "down", ..."none", "down", ..."new kernel", "return"];

  const { ui } = run(sampleModel(), "down", "d", ...fields);
  const { effects } = run(sampleModel(), "down", "d", ...fields, "return");

  expect(ui.dialog?.cli).toBe("nl drain n2 n3 --deadline none --message 'new kernel'");
  expect(ui.dialog?.warnings).toEqual([expect.stringContaining("would lose the quorum")]);
  const change = { message: "new kernel", noDeadline: true, keepMessage: false };
  expect(effects).toMatchObject([
    { requests: ["n2", "n3"].map((nodeId) => ({ nodeId, ...change })) },
  ]);
});

test("the drain dialog counts a voter as down while only the list of nodes knows that", () => {
  const model = sampleModel();
  const nodes = new Map(model.nodes);
  for (const [id, node] of nodes) if (id === "n3") nodes.set(id, { ...node, liveness: "lost" });
  const warningsOf = (one: typeof model) =>
    drainDialog({ nodes: "n2", deadline: "", reason: "" }, one).warnings;

  expect(warningsOf(model)).toEqual([]);
  expect(warningsOf({ ...model, nodes })).toEqual([expect.stringContaining("(down: n3)")]);
});

test("in the drain dialog, a host name means all of its nodes", () => {
  const model = sampleModel();
  const nodes = new Map(model.nodes);
  for (const [id, node] of nodes)
    nodes.set(id, { ...node, labels: { [HOST_LABEL]: id === "n1" ? "desk" : "rack" } });
  const keys = ["down", "d", "down", "backspace", "backspace", ..."rack", "return", "return"];

  const { effects } = run({ ...model, nodes }, ...keys);

  expect(effects).toMatchObject([{ requests: [{ nodeId: "n2" }, { nodeId: "n3" }] }]);
});

test.each([
  ["", "at the deadline, jobs that may restart move elsewhere"],
  ["5m", "at the deadline, every job is stopped"],
  ["none", "running jobs are never stopped"],
])("the drain dialog explains the deadline %j", (deadline, fact) => {
  const { ui } = run(sampleModel(), "down", "d", "down", "down", ...deadline);

  expect(ui.dialog?.facts).toContain(fact);
});

test("a drain dialog with an invalid deadline stays open", () => {
  const { ui, effects } = run(sampleModel(), "d", "down", "down", ..."soon", "return", "y");

  expect(effects).toEqual([]);
  expect(ui.dialog?.warnings).toEqual([expect.stringContaining("deadline")]);
});

test("drain needs confirmation: Enter on the default button does nothing", () => {
  expect(run(sampleModel(), "down", "d", "return").effects).toEqual([]);
});

test.each([
  [["down", "d", "tab", "return"], DRAIN_N2],
  [["down", "d", "y"], DRAIN_N2],
  [["down", "u"], { kind: "undrain", nodeId: "n2" }],
  [["down", "t", "y"], { kind: "transfer", nodeId: "n2" }],
  [["t", "y"], { kind: "transfer", nodeId: "" }],
  [["2", "x", "y"], { kind: "cancel", jobIds: ["01j9xk5aaaaa"] }],
  [
    ["2", "down", "down", "r", "y"],
    { kind: "rerun", flowIds: [], jobIds: ["01j9xk4tcccc"], partialIds: [] },
  ],
  [["2", "down", "s"], { kind: "shell", jobId: "01j9xk58bbbb" }],
  [["R"], { kind: "reconnect" }],
  [["q"], { kind: "quit" }],
  [["2", "/", "q", "ctrl-c"], { kind: "quit" }],
] as const)("the keys %p request %p", (keys, effect) => {
  expect(run(sampleModel(), ...keys).effects).toEqual([effect]);
});

test("q closes an open job, and the footer does not label it quit", () => {
  const { ui, effects } = run(sampleModel(), "2", "return", "q");

  expect(ui.view).toBe("jobs");
  expect(effects).toEqual([]);
  const named = BINDINGS.filter(({ keys, views }) => keys.includes("q") && views.includes("job"));
  expect(named.map(({ label }) => label)).toEqual(["back"]);
});

test("opens an element from its array and then its flow, and navigates back", () => {
  const { model, flow } = orderModel();
  const views: string[] = [];
  let ui: UiState = { ...INITIAL_UI, flow };
  const keys = ["2", "/", ..."shards", "return", "return", "return", "q", "q", "f", "return", "q"];

  for (const key of [...keys, "q"]) {
    ui = press(ui, key, model).ui;
    if (views.at(-1) !== ui.view) views.push(ui.view);
  }

  const there = ["jobs", "array", "job", "array", "jobs"];
  expect(views).toEqual([...there, "flow", "array", "flow", "jobs"]);
  expect(ui.trail).toEqual([]);
});

test("pending jobs are held and released without confirmation; running jobs are not", () => {
  const { model } = orderModel();
  const on = (word: string, key: string) => run(model, "2", "/", ...word, "return", key);

  expect(on("merge", "h").effects).toEqual([{ kind: "hold", jobIds: ["01k0mergeaaa"] }]);
  expect(on("alarm", "H").effects).toEqual([{ kind: "release", jobIds: ["01k0alarmaaa"] }]);
  expect(on("shards", "h").effects).toEqual([]);
  expect(on("shards", "h").ui.message?.text).toContain("only pending jobs");
});

test("the cursor stays on a cancelled job when its row moves", () => {
  const model = sampleModel();
  const list: UiState = { ...INITIAL_UI, view: "jobs" };
  const id = selectedJob(list, model) ?? "";
  const ui = ["x", "y"].reduce((before, key) => press(before, key, model).ui, list);
  const job = sampleJob(id, { state: "cancelled", finishedAt: NOW });
  const after = { ...model, jobs: new Map(model.jobs).set(id, job) };

  expect(listedJobs(ui, after)[0]?.id).not.toBe(id);
  expect(selectedJob(ui, after)).toBe(id);
});

test("cancelling a finished job shows its final state instead", () => {
  const { ui, effects } = run(sampleModel(), "2", "down", "down", "x");

  expect(effects).toEqual([]);
  expect(ui.message?.text).toBe("01j9xk4tcccc is already failed");
});

test("the flow key does nothing when no job is selected", () => {
  expect(run(createModel(NOW), "2", "f").ui.message).toBeNull();
});

test("actions are unavailable while disconnected", () => {
  const model = sampleModel();
  reduce(model, { kind: "lost", reason: "gone", retryInMillis: 0 }, NOW);

  const { ui } = run(model, "d");

  expect(ui.dialog).toBeNull();
  expect(ui.message?.text).toBe("not connected: actions are unavailable");
});

test("actions are unavailable without a leader", () => {
  const model = sampleModel();
  reduce(model, { kind: "status", status: sampleStatus({ leaderId: "" }) }, NOW);

  const { ui } = run(model, "d");

  expect(ui.dialog).toBeNull();
  expect(ui.message?.text).toBe("no leader: actions are unavailable");
});

test("typing a filter triggers no shortcuts, and an invalid filter gets a suggestion", () => {
  const { ui } = run(sampleModel(), "/", ..."state:faild", "return");

  expect(ui.draft).toBe("state:faild");
  expect(ui.message?.text).toBe('unknown state "faild": did you mean "failed"?');
});

test("the list updates while a filter is typed, and Escape restores the previous filter", () => {
  const model = sampleModel();
  const listed = (...keys: readonly string[]) =>
    listedJobs(run(model, "2", ...keys).ui, model).map(({ state }) => state);

  expect(listed("/", ..."state:failed")).toEqual(["failed"]);
  expect(listed("/", ..."state:failed,com")).toEqual(["failed"]);
  expect(listed("/", ..."state:failed", "escape")).toHaveLength(4);
  expect(listed("/", ..."node:n2", "return", "/", ..." echo", "escape")).toEqual(["completed"]);
});

test("an action applies to all marked jobs and shows how many are affected", () => {
  const model = busyModel(10);
  const marked = run(model, "2", "/", ..."train", "return", "A");

  const dialog = press(marked.ui, "x", model).ui.dialog;
  const { ui, effects } = run(model, "2", "/", ..."train", "return", "A", "x", "y");

  expect(dialog?.title).toBe("Cancel 6 jobs?");
  expect(dialog?.facts).toEqual([
    "4 running: SIGTERM, then SIGKILL after the grace period",
    "2 pending: will not start",
    "4 finished: not affected",
  ]);
  expect(effects).toMatchObject([{ kind: "cancel", jobIds: { length: 6 } }]);
  expect(ui.marked.size).toBe(0);
});

test("rerun applies only to the marked jobs that have finished", () => {
  const model = busyModel(10);
  const { ui } = run(model, "2", "/", ..."train", "return", "A", "r");

  expect(ui.dialog?.title).toBe("Rerun 4 jobs?");
  expect(ui.dialog?.facts).toContain("6 unfinished: not affected");
  expect(run(model, "2", "r").ui.message?.text).toMatch(/has not finished$/);
});

test("r offers to resume the flow of a step that did not complete, and reruns one that did", () => {
  const resume = { kind: "resume-flow", flowId: "01k0flowbbbb" } as const;
  const withStep = (state: string): Model => {
    const model = sampleModel();
    const job = model.jobs.get("01j9xk4tcccc");
    if (job === undefined) throw new Error("the sample has a finished job");
    return { ...model, jobs: new Map([[job.id, { ...job, state, flow: resume.flowId }]]) };
  };

  expect(run(withStep("failed"), "2", "r", "return").effects).toEqual([resume]);
  expect(run(withStep("failed"), "2", "r", "o", "y").effects).toMatchObject([{ kind: "rerun" }]);
  expect(run(withStep("failed"), "2", "r", "o", "o", "y").effects).toEqual([resume]);
  expect(run(withStep("completed"), "2", "r", "y").effects).toMatchObject([{ kind: "rerun" }]);
});

test("marking moves to the next row, and Escape clears marks before the filter", () => {
  const model = busyModel(10);
  const keys = ["2", "/", ..."train", "return", " ", " "];
  const { ui } = run(model, ...keys);

  expect([...ui.marked].map((id) => jobName(model, id))).toEqual(["train-010", "train-009"]);
  expect(jobName(model, selectedJob(ui, model) ?? "")).toBe("train-008");
  expect(run(model, ...keys, "escape").ui).toMatchObject({ filterText: "train" });
  expect(run(model, ...keys, "escape").ui.marked.size).toBe(0);
});

const jobName = (model: Model, id: string): string => model.jobs.get(id)?.spec?.name ?? "";

test("every sort can be reversed, and jobs of one batch keep their submission order", () => {
  const model = busyModel(10);
  const first = (...keys: readonly string[]) => {
    const { ui } = run(model, "2", "/", ..."train", "return", ...keys);
    return [ui.sort.by, jobName(model, listedJobs(ui, model)[0]?.id ?? "")];
  };

  expect(first()).toEqual(["submitted", "train-010"]);
  expect(first("O")).toEqual(["submitted", "train-001"]);
  expect(first("o", "o")).toEqual(["state", "train-009"]);
  expect(first("o", "o", "o")).toEqual(["name", "train-001"]);
  expect(first("o", "o", "o", "O")).toEqual(["name", "train-010"]);
  expect(first("o", "o", "o", "o", "o")).toEqual(["cpu", "train-007"]);
});

test("the node screen lists its jobs, and closing a job returns to it", () => {
  const model = busyModel(10);
  const { ui } = run(model, "down", "return");

  expect(new Set(listedJobs(ui, model).map(({ nodeId }) => nodeId))).toEqual(new Set(["n2"]));
  const opened = run(model, "down", "return", "return", "escape").ui;
  expect([opened.view, opened.nodeId]).toEqual(["node", "n2"]);
  expect(run(model, "down", "return", "d", "y").effects).toEqual([DRAIN_N2]);
  expect(run(model, "down", "return", "q").ui.view).toBe("cluster");
});

test("a key press is drawn without noticeable delay with 10,000 jobs", () => {
  const model = busyModel(10_000);
  const size = { columns: 200, rows: 60 };
  let { ui } = run(model, "2", "/");
  const costs = [..."train-00", "return", "down", "o", "O", "G", " "].map((key) => {
    const before = process.cpuUsage();
    ui = press(ui, key, model).ui;
    frame({ model, ui, size, now: NOW });
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1_000;
  });

  // Median CPU time, because other processes share the machine. The default tier allows a slow one.
  const millisMax = runsTier("ci") ? 50 : 500;
  expect(costs.sort((a, b) => a - b)[Math.floor(costs.length / 2)]).toBeLessThan(millisMax);
});

test("copies the IDs of the marked jobs, or else of the selected job", () => {
  const copied = (...keys: readonly string[]) => run(sampleModel(), "2", ...keys, "y").effects;

  expect(copied()).toEqual([{ kind: "copy", text: "01j9xk5aaaaa" }]);
  expect(copied(" ", " ")).toEqual([{ kind: "copy", text: "01j9xk5aaaaa 01j9xk58bbbb" }]);
});

test("pasted text is added to the filter or ignored", () => {
  const typing = run(sampleModel(), "/").ui;

  expect(paste(typing, "node:n1\nq", sampleModel()).draft).toBe("node:n1 q");
  expect(paste(INITIAL_UI, "qqq", sampleModel())).toBe(INITIAL_UI);
});

test("the selection follows the job when rows move", () => {
  const model = sampleModel();
  const { ui } = run(model, "2", "down");
  const rows = { removedJobs: [], removedNodes: [], nodes: [], events: [] };
  const jobs = [sampleJob("01j9zzzzzzzz", { submittedIndex: 99_999 })];
  reduce(model, { kind: "delta", ...rows, jobs }, NOW);

  expect(press(ui, "x", model).ui.dialog?.title).toBe("Cancel 01j9xk58bbbb?");
});

test("a job that needs approval offers both decisions, and each needs confirmation", () => {
  const model = sampleModel();
  const approval = { requestedAt: NOW, decision: "", decidedBy: "", decidedAt: 0 };
  const waiting = { state: "pending", reason: "blocked", approval, submittedIndex: 999 };
  const jobIds = ["01k0deployaa"];
  const ordinary = run(model, "2", "a");
  model.jobs.set("01k0deployaa", sampleJob("01k0deployaa", waiting));
  const ui = { ...INITIAL_UI, view: "job", jobId: "01k0deployaa" } as const;
  const effects = (key: string, answer: string) =>
    press(press(ui, key, model).ui, answer, model).effects;

  expect(ordinary.ui.message?.text).toBe("select one job that needs approval");
  expect(effects("a", "return")).toEqual([]);
  expect(effects("a", "y")).toEqual([{ kind: "approve", jobIds }]);
  expect(effects("X", "y")).toEqual([{ kind: "reject", jobIds }]);
});
