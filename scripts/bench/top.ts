import type { Size } from "../../engine/ui/view/line.ts";
import { selectedJob, selectedNode } from "../../engine/ui/view/selection.ts";
import { busyModel } from "../../engine/ui/view/testing/busy-model.ts";
import { nativeWidth } from "../../tui/native-width.ts";
import { ROWS_MAX } from "../../tui/read-matches.ts";
import { TopStore } from "../../tui/store.ts";
import { fakeTerminal } from "../../tui/testing/fake-terminal.ts";
import { threadCpuMillis } from "./lab/cpu-time.ts";
import { percentile } from "./lab/statistics.ts";

const JOBS = 10_000;
const PRESSES = 100;
const SIZES: readonly Size[] = [
  { columns: 80, rows: 24 },
  { columns: 120, rows: 50 },
  { columns: 200, rows: 60 },
];
const [ESCAPE, PAGE_UP, PAGE_DOWN] = ["\u001b[27u", "\u001b[5~", "\u001b[6~"];

/** `before` opens the page, by key names. `keys` are typed in turn, and each changes the screen. */
type Scenario = { readonly before: readonly string[]; readonly keys: readonly string[] };

/** Down changes two rows until the list scrolls; page down changes every row. */
const SCENARIOS: Readonly<Record<string, Scenario>> = {
  down: { before: ["2"], keys: ["j"] },
  "page down": { before: ["2"], keys: [PAGE_DOWN] },
  filter: { before: ["2"], keys: ["/", "a", "\r", ESCAPE] },
  events: { before: ["2"], keys: ["7", PAGE_DOWN, "2"] },
  node: { before: [], keys: ["\r", "j", "k", "q"] },
  "node log": { before: [], keys: ["L", PAGE_UP, "q"] },
  spec: { before: ["2"], keys: ["i", PAGE_DOWN, "q"] },
  pause: { before: [], keys: ["P", "n"] },
};

/** Measures the time from a key on stdin to the end of its frame on stdout in `nl top`. */
export async function benchTop(): Promise<void> {
  Bun.plugin(nativeWidth);
  console.log(`${JOBS} jobs, ${PRESSES} presses; milliseconds as median / p95 / max`);
  for (const size of SIZES) {
    for (const [name, scenario] of Object.entries(SCENARIOS)) {
      console.log(`${size.columns}x${size.rows} ${name}: ${await measure(size, scenario)}`);
    }
  }
}

async function measure(size: Size, { before, keys }: Scenario): Promise<string> {
  const { openDisplay } = await import("../../tui/display.tsx");
  const store = new TopStore(() => {});
  Object.assign(store.model, busyModel(JOBS));
  for (const key of before) store.press(key);
  fillPages(store);
  const terminal = fakeTerminal(size);
  const display = openDisplay(store, { ...terminal, useColor: true });
  await terminal.nextFrame();
  const wall: number[] = [];
  const thread: number[] = [];
  const all: number[] = [];
  for (let press = 0; press < PRESSES; press++) {
    const [began, threadBefore, allBefore] = [
      performance.now(),
      threadCpuMillis(),
      processMillis(),
    ];
    terminal.type(keys[press % keys.length] ?? "");
    await terminal.nextFrame();
    wall.push(performance.now() - began);
    thread.push(threadCpuMillis() - threadBefore);
    all.push(processMillis() - allBefore);
  }
  display.close();
  return `wall ${summary(wall)}, main thread CPU ${summary(thread)}, process CPU ${summary(all)}`;
}

/** As much as the polls load. */
function fillPages(store: TopStore): void {
  const { ui, model } = store;
  const [nodeId, jobId] = [selectedNode(ui, model) ?? "", selectedJob(ui, model) ?? ""];
  const lines = Array.from(
    { length: 1_000 },
    (_, at) => `line ${at} ${"of text ".repeat(at % 16)}`,
  );
  const rows = [...model.jobs.values()]
    .slice(0, ROWS_MAX)
    .map((job, at) => ({ ...job, nodeId, id: `older${1_000_000 + at}` }));
  store.ui = {
    ...ui,
    events: lines.map((text, at) => ({ at, kind: "node", nodeId, state: "ready", text })),
    spec: { id: jobId, notes: [], lines },
    nodeLog: { id: nodeId, notes: [], lines },
    found: {
      jobs: { scope: "", filterText: "a", rows, note: "" },
      node: { scope: nodeId, filterText: "", rows, note: "" },
    },
  };
}

/** Includes the threads that compile and collect garbage. */
function processMillis(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

function summary(samples: readonly number[]): string {
  const sorted = Float64Array.from(samples).sort();
  return [0.5, 0.95, 1].map((share) => percentile(sorted, share).toFixed(0)).join(" / ");
}
