import { afterEach, expect, jest, test } from "bun:test";
import { listedJobs } from "../engine/ui/view/selection.ts";
import { busyModel } from "../engine/ui/view/testing/busy-model.ts";
import { type Display, openDisplay } from "./display.tsx";
import { TopStore } from "./store.ts";
import { fakeTerminal } from "./testing/fake-terminal.ts";

let display: Display;
afterEach(() => display.close());

async function open() {
  const store = new TopStore(() => {});
  Object.assign(store.model, busyModel(100));
  store.press("2");
  const terminal = fakeTerminal({ columns: 80, rows: 24 });
  display = openDisplay(store, { ...terminal, useColor: true });
  return { store, terminal, first: await terminal.nextFrame() };
}

const FOOTER = "q quit";

test("opens the alternate screen, and leaves it with the cursor visible", async () => {
  const { terminal, first } = await open();

  display.close();

  expect(first).toStartWith("\u001b[?1049h");
  expect(terminal.take()).toContain("\u001b[?1049l\u001b[?25h");
});

test("rewrites only the rows that changed", async () => {
  const { store, terminal, first } = await open();

  store.showMessage({ text: "a message", tone: "plain" });
  const second = await terminal.nextFrame();

  expect(first).toContain(FOOTER);
  expect(second).toContain("a message");
  expect(second).not.toContain(FOOTER);
});

test("redraws every row after a resize, even to the same size", async () => {
  const { terminal } = await open();

  terminal.stdout.emit("resize");

  expect(await terminal.nextFrame()).toContain(FOOTER);
});

test("sends a slow terminal only the newest frame", async () => {
  const { store, terminal } = await open();

  terminal.stdout.cork();
  terminal.stdout.write(" ".repeat(terminal.stdout.writableHighWaterMark));
  store.showMessage({ text: "skipped", tone: "plain" });
  await Promise.resolve();
  store.showMessage({ text: "newest", tone: "plain" });
  const drawn = terminal.nextFrame();
  terminal.stdout.uncork();

  expect(await drawn).toContain("newest");
  expect(await drawn).not.toContain("skipped");
});

test("draws nothing while suspended, and the current state afterwards", async () => {
  const { store, terminal } = await open();
  let during = "";

  await display.suspend(async () => {
    terminal.take();
    terminal.stdout.emit("resize");
    store.showMessage({ text: "meanwhile", tone: "plain" });
    await Promise.resolve();
    during = terminal.take();
  });

  expect(during).toBe("");
  expect(terminal.take()).toContain("meanwhile");
});

test("a click selects a row, the wheel moves on, and closing releases the mouse", async () => {
  const { store, terminal } = await open();
  const ids = listedJobs(store.ui, store.model).map(({ id }) => id);

  terminal.type("\u001b[<0;20;8M\u001b[<0;20;8m");
  await terminal.nextFrame();
  const clicked = store.ui.jobId;
  terminal.type("\u001b[<65;20;8M");
  await terminal.nextFrame();
  display.close();

  expect([clicked, store.ui.jobId]).toEqual(ids.slice(3, 5));
  expect(terminal.take()).toContain("\u001b[?1000l");
});

test("a result expires, but the sign of an outstanding change does not", async () => {
  const { store } = await open();
  const after = (text: string): string | undefined => {
    store.showMessage({ text, tone: "plain" });
    jest.advanceTimersByTime(10_000);
    return store.ui.message?.text;
  };

  jest.useFakeTimers();
  const left = [after("leadership transferred"), after("…")];
  jest.useRealTimers();

  expect(left).toEqual([undefined, "…"]);
});
