import { expect, test } from "bun:test";
import { cellWidth } from "./format.ts";
import { frame } from "./frame.ts";
import { NEWEST_FIRST } from "./job-order.ts";
import { lineText } from "./line.ts";
import { createModel, type Model, reduce } from "./model.ts";
import { type Pressed, press } from "./press.ts";
import { busyModel } from "./testing/busy-model.ts";
import { expectGolden } from "./testing/expect-golden.ts";
import { orderModel } from "./testing/order-model.ts";
import { pressAnswered } from "./testing/press-answered.ts";
import { attached, NOW, sampleModel, sampleNode, sampleStatus } from "./testing/sample-model.ts";
import { sampleSchedules } from "./testing/sample-schedules.ts";
import { INITIAL_UI, type LogState, type UiState, withLog } from "./ui-state.ts";

const SIZES = [
  { columns: 60, rows: 16 },
  { columns: 80, rows: 24 },
  { columns: 117, rows: 45 },
  { columns: 200, rows: 60 },
];

function draw(model: Model, ui: UiState, size = { columns: 80, rows: 24 }): readonly string[] {
  return frame({ model, ui, size, now: NOW }).map(lineText);
}

/** These tests select rows by their position in submission order. */
const BY_AGE: UiState = { ...INITIAL_UI, sort: NEWEST_FIRST };

const pressed = (model: Model, ...keys: readonly string[]): UiState =>
  keys.reduce((ui, key) => pressAnswered(ui, key, model).ui, BY_AGE);

const SCREENS: readonly (readonly [string, readonly string[]])[] = [
  ["cluster", []],
  ["jobs", ["2"]],
  ["job", ["2", "down", "return"]],
  ["drain-dialog", ["down", "d"]],
  ["help", ["?"]],
];

/** Two marked jobs with failed ones first; a node screen; a job with a log search. */
const BUSY: readonly (readonly [string, readonly string[]])[] = [
  ["busy-cluster", []],
  ["busy-jobs", ["2", "o", "o", " ", " "]],
  ["busy-node", ["down", "return"]],
  ["busy-job", ["2", "return", "/", ..."loss=0.3", "return", "n"]],
];

test.each(SCREENS)("the %p screen matches its golden frame", async (name, keys) => {
  const model = sampleModel();
  await expectGolden(name, draw(model, pressed(model, ...keys)));
});

test.each([
  ["continue-dialog", ["2", "r"]],
  ["continue-runs-dialog", ["2", " ", " ", " ", "r"]],
  ["rerun-only-dialog", ["2", "r", "o"]],
])("the %p screen of failed steps matches its golden frame", async (name, keys) => {
  const model = sampleModel();
  const failed = [...model.jobs.values()].filter(({ state }) => state === "failed").slice(0, 1);
  const jobs = ["01j9xk7faaaa", "01j9xk7fbbbb", ""].flatMap((flow, at) =>
    failed.map((job) => ({ ...job, id: `01j9xk7j000${at}`, flow, submittedIndex: 9 - at })),
  );
  const steps = { ...model, jobs: new Map(jobs.map((job) => [job.id, job])) };

  await expectGolden(name, draw(steps, pressed(steps, ...keys)));
});

test("a long line of output is wrapped while the screen has rows for it", () => {
  const model = sampleModel();
  const ui = pressed(model, "2", "G", "return");
  const error = `${"connection failed: ".repeat(5)}FATAL: no such role`;
  const screen = (lines: readonly string[]): string => {
    const log = { jobId: ui.jobId, lines, partial: "", dropped: 0, note: "" };
    return draw(model, withLog(ui, { ...log, state: "ended" })).join("\n");
  };

  expect(screen([error])).toContain("FATAL: no such role");
  expect(screen(Array.from({ length: 20 }, () => error))).not.toContain("FATAL");
});

test.each([
  [3, true],
  [30, false],
])("a message of %i phrases is whole: %p", (count, isWhole) => {
  const text = `${"these runs will stay missed; ".repeat(count)}ONE STARTS`;

  const lines = draw(sampleModel(), { ...INITIAL_UI, message: { text, tone: "warn" } });

  expect([lines.length, lines.join("").includes("STARTS")]).toEqual([24, isWhole]);
});

test("no screen sends control characters to the terminal", () => {
  const model = sampleModel();
  model.clusterName = "\u001b[2J\u202e";

  const text = draw(model, INITIAL_UI).join("");

  expect(text).toContain("␛[2J");
  expect(text).not.toContain("\u202e");
});

test.each(BUSY)("%p matches its golden frames at 80×24 and 200×60", async (name, keys) => {
  const model = busyModel(300);
  const lines = Array.from({ length: 90 }, (_, at) => `step ${at + 1} loss=0.${90 - at}`);
  const log: LogState = { ...logWithLines(0), lines };
  const ui = keys.reduce((now, key) => press(now, key, model).ui, withLog(BY_AGE, log));

  await expectGolden(name, draw(model, ui));
  await expectGolden(`${name}-wide`, draw(model, ui, { columns: 200, rows: 60 }));
});

/** An array as one row, with wait reasons for other jobs; the array's elements; a flow. */
const ORDER: readonly (readonly [string, readonly string[]])[] = [
  ["order-jobs", ["2"]],
  ["order-array", ["2", "/", ..."shards", "return", "return"]],
  ["order-flow", ["2", "/", ..."merge", "return", "f"]],
];

test.each(ORDER)("%p matches its golden frame", async (name, keys) => {
  const { model, flow } = orderModel();
  const start: UiState = { ...INITIAL_UI, flow };
  const ui = keys.reduce((now, key) => press(now, key, model).ui, start);

  await expectGolden(name, draw(model, ui));
});

test("schedules match their golden frame, and keys run, pause and open them", async () => {
  const model = sampleModel();
  const start: UiState = { ...INITIAL_UI, schedules: sampleSchedules() };
  const keys = (...pressed: readonly string[]) =>
    pressed.reduce((now, key) => press(now.ui, key, model), { ui: start, effects: [] } as Pressed);

  await expectGolden("schedules", draw(model, keys("3", "down").ui));

  expect(keys("3", "r", "y").effects).toEqual([{ kind: "run", name: "backup" }]);
  expect(keys("3", "down", "p").effects).toEqual([
    { kind: "pause", name: "report", paused: false },
  ]);
  expect(keys("3", "return").ui).toMatchObject({ view: "runs", scheduleName: "backup" });
  expect(keys("3", "return", "escape").ui.view).toBe("schedules");
});

test("the schedules screen marks an alert, and explains that of the selected schedule", () => {
  const model = sampleModel();
  const alerts = [{ schedule: "backup", kind: "stuck", since: 1, detail: "skipped a run" }];
  const schedules = sampleSchedules().map((one, i) =>
    i === 0 ? { ...one, alerts, state: "alerting", stateReason: "stuck" } : one,
  );

  const text = draw(model, { ...pressed(model, "3"), schedules }).join("\n");

  expect(text).toMatch(/backup .* alerting: stuck/);
  expect(text).toContain("schedule backup: skipped a run");
});

test("a wide screen shows full schedule names and the last result", () => {
  const model = sampleModel();
  const name = "report-of-what-was-sold-in-every-shop";
  const [first] = sampleSchedules();
  const definition = first?.definition && { ...first.definition, name };
  const schedules = first === undefined ? [] : [{ ...first, definition }];
  const ui: UiState = { ...pressed(model, "3"), schedules };

  expect(draw(model, ui, { columns: 200, rows: 60 }).join("\n")).toContain(`> ${name} `);
  for (const columns of [100, 120]) {
    expect(draw(model, ui, { columns, rows: 40 }).join("\n")).toMatch(/✓✗ +failed/);
  }
});

test("no column of the node table is truncated", () => {
  for (let columns = 60; columns <= 220; columns += 1) {
    const header = draw(sampleModel(), INITIAL_UI, { columns, rows: 40 })[3];

    expect(header).toMatch(/^[^…]* CPU [^…]* MEMORY [^…]*$/);
  }
});

test("shows why a job is pending: dependencies, concurrency key or hold", () => {
  const { model } = orderModel();

  const text = draw(model, pressed(model, "2"), { columns: 150, rows: 60 }).join("\n");

  expect(text).toMatch(/merge .*waiting for shards /);
  expect(text).toContain("waiting for key production");
  expect(text).toContain("held: start with nl release");
});

test.each(SIZES)("fills the screen exactly at %p", (size) => {
  const model = sampleModel();
  for (const [, keys] of SCREENS) {
    const lines = draw(model, pressed(model, ...keys), size);

    expect(lines).toHaveLength(size.rows);
    for (const line of lines) expect(cellWidth(line)).toBeLessThanOrEqual(size.columns);
  }
});

test("shows the minimum size when the terminal is too small, and keeps running", () => {
  const lines = draw(sampleModel(), INITIAL_UI, { columns: 52, rows: 14 });

  expect(lines[0]).toBe("nl top needs 60x16, found 52x14");
  expect(lines).toHaveLength(14);
});

test("shows no empty state before the jobs have loaded", () => {
  const lines = draw(createModel(NOW), INITIAL_UI);

  expect(lines.join("\n")).not.toContain("No jobs yet");
});

test("the node screen shows why the node accepts no new jobs", () => {
  const model = sampleModel();
  const drain = { startedAt: NOW - 300_000, principal: "user/alice", message: "new kernel" };
  model.nodes.set("n3", sampleNode("n3", { eligibility: "drained", drain, lowDisk: true }));

  const text = draw(model, pressed(model, "return")).join("\n");

  expect(text).toContain("n3 is drained (by alice 5m ago): new kernel");
  expect(text).toContain("its disk is almost full");
});

test("a member that is down shows no RTT and no progress from before this leader", () => {
  const model = sampleModel();
  const status = sampleStatus();
  const peers = status.peers.map((peer) =>
    peer.nodeId === "n3" ? { ...peer, role: "down", matchIndex: 0, lag: 48_215 } : peer,
  );
  reduce(model, { kind: "status", status: { ...status, peers } }, NOW);

  const line = draw(model, INITIAL_UI).find((text) => text.startsWith(" > n3"));

  expect(line).toMatch(/down( +-){2} +0\/4 +-$/);
});

test.each([
  ["down", "✗ server +down"],
  ["unknown", "? unknown +-"],
])("a member that is %p accepts no jobs and leaves no failure tolerance", (role, words) => {
  const model = sampleModel();
  const status = sampleStatus();
  const peers = status.peers.map((peer) => (peer.nodeId === "n3" ? { ...peer, role } : peer));
  reduce(model, { kind: "status", status: { ...status, peers } }, NOW);

  const lines = draw(model, INITIAL_UI);

  expect(lines.find((line) => line.startsWith("n3", 3))).toMatch(new RegExp(`\\${words} `));
  expect(lines.join("\n")).toContain("!  2 of 3 servers up on one machine, can lose none");
});

test("a persistent warning does not hide the selected job's wait reason", () => {
  const { model } = orderModel();
  const warnings = ["its task host is not connected"];
  reduce(model, { kind: "status", status: sampleStatus({ warnings }) }, NOW);

  const text = draw(model, pressed(model, "2", ..."/alarm", "return")).join("\n");

  expect(text).toContain("held: start with nl release");
});

test("the warning about unavailable actions clears when they are available again", () => {
  const model = sampleModel();
  reduce(model, { kind: "status", status: sampleStatus({ leaderId: "" }) }, NOW);
  const rejected = pressed(model, "d");

  expect(draw(model, rejected)).toContain(" no leader: actions are unavailable");
  reduce(model, { kind: "status", status: sampleStatus() }, NOW);
  expect(draw(model, rejected)).not.toContain(" no leader: actions are unavailable");
});

test("a warning names the affected node", () => {
  const model = sampleModel();
  const warnings = ["its task host is not connected"];
  reduce(model, { kind: "status", status: sampleStatus({ warnings }) }, NOW);

  expect(draw(model, INITIAL_UI)).toContain(" ! n2: its task host is not connected");
});

test("a narrow screen still shows names, and its tables end at the same column", () => {
  const narrow = draw(sampleModel(), pressed(sampleModel(), "2"), { columns: 60, rows: 16 });
  const wide = draw(sampleModel(), INITIAL_UI).map((line) => line.trimEnd());

  expect(narrow.join("\n")).toContain("echo hello");
  const edges = wide.filter((line) => /(LAG|AGE)$/.test(line)).map(cellWidth);
  expect(edges).toEqual([79, 79]);
});

test("a long reason is truncated before the next column", () => {
  const model = sampleModel();
  const [job] = model.jobs.values();
  if (job === undefined) throw new Error("the sample has jobs");
  model.jobs.set(job.id, { ...job, state: "failed", reason: "lost-too-often", nodeId: "n1" });

  expect(draw(model, pressed(model, "2")).join("\n")).toMatch(/failed lost-too-o\S* +n1 /);
});

test("a lost connection dims the screen and marks the data as stale", () => {
  const model = sampleModel();
  reduce(model, { kind: "lost", reason: "the stream closed", retryInMillis: 0 }, NOW - 2_100);
  reduce(model, { kind: "connecting", address: "127.0.0.1:7173" }, NOW);

  const lines = draw(model, INITIAL_UI);

  expect(lines[0]).toContain("reconnecting 2.1s retry 1");
  expect(lines[2]).toBe("~".repeat(80));
  expect(lines.join("\n")).toContain("Data is stale");
});

test("rows and selection are unchanged after a resumed failover", () => {
  const model = sampleModel();
  const ui = pressed(model, "2", "down", "down");
  reduce(model, { kind: "lost", reason: "gone", retryInMillis: 0 }, NOW);
  reduce(model, attached(true), NOW);

  expect(model.jobs.size).toBe(4);
  expect(draw(model, ui).some((line) => line.startsWith(" > 01j9xk4tcccc"))).toBe(true);
});

test("untrusted text cannot move the cursor", () => {
  const model = sampleModel();
  const job = [...model.jobs.values()][0];
  if (job === undefined) throw new Error("the sample has jobs");
  if (job.spec === undefined) throw new Error("the sample's jobs have a spec");
  const hostile = (what: string) => `\u001b[2J${what}\u202e`;
  const labels = { team: hostile("label") };
  const spec = { ...job.spec, name: hostile("name"), command: [hostile("command")], labels };
  model.jobs.set(job.id, { ...job, spec, principal: `user/${hostile("owner")}` });

  const text = draw(model, pressed(model, "2"), { columns: 300, rows: 60 }).join("\n");

  for (const what of ["name", "command", "label", "owner"]) expect(text).toContain(`␛[2J${what}`);
  expect(text).not.toContain("\u001b");
});

const logWithLines = (count: number): LogState => ({
  jobId: "",
  lines: Array.from({ length: count }, (_, at) => `line ${at + 1}.`),
  partial: "",
  dropped: 0,
  state: "reading",
  note: "",
});

const linesOnScreen = (model: Model, ui: UiState): readonly string[] =>
  draw(model, ui).flatMap((line) => line.match(/^ line \d+\./)?.[0].trim() ?? []);

test("scrolling to the top shows the first output line and the lines after it", () => {
  const model = sampleModel();
  const ui = withLog(pressed(model, "2", "return"), logWithLines(100));

  const [first, second] = linesOnScreen(model, press(ui, "g", model).ui);

  expect([first, second]).toEqual(["line 1.", "line 2."]);
});

test("every key press scrolls away from the first output line", () => {
  const model = sampleModel();
  const ui = withLog(pressed(model, "2", "return"), logWithLines(100));
  const first = (...keys: readonly string[]) =>
    linesOnScreen(
      model,
      keys.reduce((now, key) => press(now, key, model).ui, ui),
    )[0];

  expect(first("g", "down")).toBe("line 2.");
  expect(first("g", "up", "down", "down")).toBe("line 3.");
  expect(first("l", "g", "pagedown")).toBe("line 18.");
});

test("output keeps its colours, and tabs and long lines stay within their row", () => {
  const model = sampleModel();
  const lines = ["a\tb\u001b[31mred\u001b[0m", "x".repeat(100)];
  const ui = withLog(pressed(model, "2", "return"), { ...logWithLines(0), lines });
  const rendered = frame({ model, ui, size: ui.size, now: NOW });

  expect(rendered.flat().find(({ text }) => text === "red")?.tone).toBe("error");
  expect(rendered.map(lineText)).toContain(" a       bred");
  expect(draw(model, press(ui, "w", model).ui)).toContain(` ${"x".repeat(21)}`);
});

test("scrolled output stays in position when more arrives", () => {
  const model = sampleModel();
  const ui = withLog(pressed(model, "2", "return"), logWithLines(100));
  const scrolled = press(ui, "pageup", model).ui;

  const before = linesOnScreen(model, scrolled);

  expect(before.length).toBeGreaterThan(1);
  expect(linesOnScreen(model, withLog(scrolled, logWithLines(150)))).toEqual(before);
  expect(linesOnScreen(model, withLog(ui, logWithLines(150))).at(-1)).toBe("line 150.");
});

test("paused output shows the reason", () => {
  const model = sampleModel();
  const ui = withLog(pressed(model, "2", "down", "return"), logWithLines(100));
  const title = (of: UiState) => draw(model, of).find((line) => line.startsWith("── output"));

  expect(title(ui)).toContain("100 lines · following");
  expect(title(press(ui, "pageup", model).ui)).toContain("paused, 10 more below (G to follow)");
  const nodes = [sampleNode("n1", { liveness: "suspect" })];
  const rows = { jobs: [], removedJobs: [], removedNodes: [], events: [] };
  reduce(model, { kind: "delta", ...rows, nodes }, NOW);
  expect(title(ui)).toContain("paused: n1 is not responding");
  reduce(model, { kind: "lost", reason: "gone", retryInMillis: 0 }, NOW);
  expect(title(ui)).toContain("paused: not connected");
});

test("search finds the newest match, then older ones, and wraps around", () => {
  const model = sampleModel();
  const ui = withLog(pressed(model, "2", "return"), logWithLines(100));
  const found = (...keys: readonly string[]) => {
    const after = [..."/LINE 1", "return", ...keys].reduce(
      (at, key) => press(at, key, model).ui,
      ui,
    );
    const lines = draw(model, after);
    return [lines.find((line) => line.startsWith(">")), /\d+ of \d+/.exec(lines.join("\n"))?.[0]];
  };

  expect(found()).toEqual([">line 100.", "12 of 12"]);
  expect(found("n")).toEqual([">line 19.", "11 of 12"]);
  expect(found("N")).toEqual([">line 1.", "1 of 12"]);
  const none = [..."/zzz", "return"].reduce((at, key) => press(at, key, model).ui, ui);
  expect(none.message?.text).toBe('no matches for "zzz"');
  expect(linesOnScreen(model, withLog(none, logWithLines(101))).at(-1)).toBe("line 101.");
  expect(draw(model, withLog(none, logWithLines(101))).join("\n")).not.toContain(">line");
});

test("search also matches the incomplete last line", () => {
  const model = sampleModel();
  const log = { ...logWithLines(3), partial: "loading 20%" };
  const ui = withLog(pressed(model, "2", "return"), log);

  const found = [..."/load", "return"].reduce((at, key) => press(at, key, model).ui, ui);

  expect(found.message).toBeNull();
  expect(draw(model, found).join("\n")).toContain(">loading 20%");
});

test("no message on the screen can move the cursor", () => {
  const hostile = "no\u001b[2J\r\nway";
  const lost = sampleModel();
  reduce(lost, { kind: "lost", reason: hostile, retryInMillis: 0 }, NOW);
  const scenes: readonly (readonly [Model, UiState])[] = [
    [sampleModel(), { ...INITIAL_UI, message: { text: hostile, tone: "error" } }],
    [sampleModel(), { ...INITIAL_UI, draft: hostile }],
    [lost, INITIAL_UI],
  ];

  for (const [model, ui] of scenes) expect(draw(model, ui).join("")).not.toMatch(/\p{Cc}/u);
});

test("the cluster page names a schedule that cannot run, while there is a leader", () => {
  const model = sampleModel();
  const stopped = [{ name: "load", reason: "box is down" }];
  const losses = { machines: [], stopped, differences: [], unpublished: [], loopback: [] };
  model.polled = { ...model.polled, losses };
  const led = draw(model, INITIAL_UI).join();

  reduce(model, { kind: "status", status: { ...sampleStatus(), leaderId: "" } }, NOW);

  expect(led).toContain("!  schedule load cannot run now: box is down");
  expect(draw(model, INITIAL_UI).join()).not.toContain("cannot run");
});
