import { expect, test } from "bun:test";
import { FlowInfo } from "../../../../proto/gen/nl/v1/flows.ts";
import { ScheduleRun } from "../../../../proto/gen/nl/v1/history.ts";
import { frame } from "../frame.ts";
import { BINDINGS } from "../keymap.ts";
import { lineText } from "../line.ts";
import { type Pressed, paste, press } from "../press.ts";
import { selectedJob } from "../selection.ts";
import { NOW, sampleJob, sampleModel, sampleNode, sampleStatus } from "../testing/sample-model.ts";
import { sampleSchedules } from "../testing/sample-schedules.ts";
import { INITIAL_UI, type UiState } from "../ui-state.ts";

const NUMBERED = Array.from({ length: 100 }, (_, at) => `row-${at}.`);
const IDS = ["kept", "other"];
const schedules = sampleSchedules();
const queued = {
  name: "",
  position: 1,
  priority: 0,
  principal: "",
  submittedAt: NOW,
  waitingFor: "",
};

const LOADED: UiState = {
  ...INITIAL_UI,
  schedules: schedules.slice(0, 2).map((one, at) => ({
    ...one,
    definition: one.definition && { ...one.definition, name: IDS[at] ?? "" },
  })),
  runs: {
    scheduleName: "kept",
    rows: IDS.map((flowId, at) =>
      ScheduleRun.fromPartial({ flowId, scheduledAt: NOW - at, state: "failed" }),
    ),
  },
  flows: IDS.map((id) => FlowInfo.fromPartial({ id })),
  queue: { rows: IDS.map((id) => ({ ...queued, id })), total: 2 },
  deadLetters: { rows: IDS.map((id) => sampleJob(id)), total: 2 },
  events: [...NUMBERED, ...IDS].map((text) => ({
    at: NOW,
    kind: "node",
    nodeId: "n1",
    state: "",
    text,
  })),
  nodeId: "n1",
  nodeLog: { id: "n1", notes: [], lines: [...NUMBERED, ...IDS] },
};

const after = (keys: readonly string[], ui = LOADED, model = sampleModel()): Pressed =>
  keys.reduce<Pressed>((last, key) => press(last.ui, key, model), { ui, effects: [] });

const screen = (ui: UiState, model = sampleModel()): string =>
  frame({ ui, model, size: ui.size, now: NOW }).map(lineText).join("\n");

test.each(["3", "3 return", "4", "5", "6", "7", "L"])(
  "the filter works after the keys %s",
  (keys) => {
    const { ui } = after([...keys.split(" "), ..."/!othe", "return"]);

    expect(screen(ui)).toContain("kept");
    expect(screen(ui)).not.toContain("other");
    expect(screen(after(["escape"], ui).ui)).toContain("other");
  },
);

test("node: accepts a host name, and reports an unknown name", () => {
  const model = sampleModel();
  for (const id of ["n2", "n3"])
    model.nodes.set(id, sampleNode(id, { labels: { "nl.host": "Box" } }));
  const filtered = (text: string) => after([...`2/${text}`, "return"], LOADED, model).ui;

  expect(filtered("node:n1,box")).toMatchObject({
    filter: { nodes: ["n1", "n2", "n3"] },
    message: null,
  });
  expect(filtered("Box !node:Box").filterText).toBe("Box !node:n2,n3");
  expect(screen(filtered("node:gone"))).toContain('the cluster has no node "gone"');
  expect(filtered("node:gone").filterText).toBe("node:gone");
});

test("a page opens without the filter that found it, which returns afterwards", () => {
  const { ui } = after([..."3/kept", "return", "return"]);

  expect(screen(ui)).toContain("other");
  expect(after(["escape"], ui).ui).toMatchObject({ view: "schedules", filterText: "kept" });
});

test.each([
  ["7", "G"],
  ["L", "g"],
])("%s starts at the latest row, and %s reaches the first", (page, key) => {
  expect(screen(after([page]).ui)).toContain("row-99.");
  expect(screen(after([page, key]).ui)).toContain("row-0.");
});

test("a spec is folded, not cut, below the reason for waiting", () => {
  const { ui } = after(["2", "i"]);

  const text = screen({
    ...ui,
    spec: { id: ui.jobId, notes: ["no GPU"], lines: [NUMBERED.join(" ")] },
  });

  for (const word of ["no GPU", ...NUMBERED]) expect(text).toContain(word);
});

test("P pauses the cluster, or resumes it, after a confirmation", () => {
  const status = sampleStatus({ pause: { startedAt: NOW, principal: "user/ann", message: "" } });

  expect(after(["P"]).effects).toEqual([]);
  expect(after(["P", "y"]).effects).toEqual([{ kind: "pause-cluster" }]);
  expect(after(["P", "y"], LOADED, { ...sampleModel(), status }).effects).toEqual([
    { kind: "resume-cluster" },
  ]);
});

test("r confirms before it runs the filtered schedule", () => {
  expect(after(["3", "r"]).effects).toEqual([]);
  expect(after([..."3/other", "return", "r", "y"]).effects).toEqual([
    { kind: "run", name: "other" },
  ]);
});

test("no key changes anything with --read-only", () => {
  const pressed = BINDINGS.flatMap(({ keys, views }) =>
    views.map((view) => after(keys.slice(0, 1), { ...LOADED, view, isReadOnly: true })),
  );

  const kinds = pressed.flatMap(({ effects }) => effects.map(({ kind }) => kind));
  expect(new Set(kinds)).toEqual(new Set(["pager", "copy", "reconnect", "quit"] as const));
  expect(pressed.filter(({ ui }) => ui.dialog !== null)).toHaveLength(0);
});

test("a tall terminal previews output, except on the first page", () => {
  const { ui } = after(["2"], { ...LOADED, size: { columns: 80, rows: 50 } });
  const jobId = selectedJob(ui, sampleModel()) ?? "";
  const tall: UiState = {
    ...ui,
    log: { jobId, lines: NUMBERED, partial: "", dropped: 0, state: "reading", note: "" },
  };

  expect(screen(tall)).toContain("row-99.");
  for (const key of ["1", "p"]) expect(screen(after([key], tall).ui)).not.toContain("row-99.");
});

test("the drain dialog accepts pasted text", () => {
  const { dialog } = paste(after(["d", "up"]).ui, "new\nkernel", sampleModel());

  expect(dialog?.cli).toBe("nl drain n1 --message 'new kernel'");
});

test("leadership is not offered to a drained node", () => {
  const model = sampleModel();
  model.nodes.set("n3", sampleNode("n3", { eligibility: "drained" }));

  const { ui } = after(["t"], { ...LOADED, nodeId: "n3" }, model);

  expect(ui.dialog).toBeNull();
  expect(ui.message?.text).toContain("n3 cannot lead: it is drained");
});

test("an array without a running element counts as queued", () => {
  const counts = { pending: 0, assigned: 0, running: 1, completed: 0, failed: 0, cancelled: 0 };
  const model = { ...sampleModel(), status: sampleStatus({ counts }) };
  const elements = { total: 9, created: 1, completed: 1, failed: 0, cancelled: 0 };
  model.jobs.set("array", sampleJob("array", { state: "running", elements }));

  expect(screen(LOADED, model)).toContain("running 0  queued 1");
});

test("an event has its time and age", () => {
  expect(screen(after(["7"]).ui)).toContain("11-23 05:01:20   0s  other");
});
