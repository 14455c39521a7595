import type { Size } from "../../engine/ui/view/line.ts";
import { busyModel } from "../../engine/ui/view/testing/busy-model.ts";
import { nativeWidth } from "../../tui/native-width.ts";
import { TopStore } from "../../tui/store.ts";
import { fakeTerminal } from "../../tui/testing/fake-terminal.ts";
import { percentile } from "./lab/statistics.ts";
import { threadCpuMillis } from "./lab/thread-cpu.ts";

const JOBS = 10_000;
const PRESSES = 100;
const SIZES: readonly Size[] = [
  { columns: 80, rows: 24 },
  { columns: 200, rows: 60 },
];
/** Down changes two rows until the list scrolls; page down changes every row. */
const KEYS = { down: "j", "page down": "\u001b[6~" };

/** Measures the time from a key on stdin to the end of its frame on stdout in `nl top`. */
export async function benchTop(): Promise<void> {
  Bun.plugin(nativeWidth);
  console.log(`${JOBS} jobs, ${PRESSES} presses; milliseconds as median / p95 / max`);
  for (const size of SIZES) {
    for (const [name, key] of Object.entries(KEYS)) {
      console.log(`${size.columns}x${size.rows} ${name}: ${await measure(size, key)}`);
    }
  }
}

async function measure(size: Size, key: string): Promise<string> {
  const { openDisplay } = await import("../../tui/display.tsx");
  const store = new TopStore(() => {});
  Object.assign(store.model, busyModel(JOBS));
  store.press("2");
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
    terminal.type(key);
    await terminal.nextFrame();
    wall.push(performance.now() - began);
    thread.push(threadCpuMillis() - threadBefore);
    all.push(processMillis() - allBefore);
  }
  display.close();
  return `wall ${summary(wall)}, main thread CPU ${summary(thread)}, process CPU ${summary(all)}`;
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
