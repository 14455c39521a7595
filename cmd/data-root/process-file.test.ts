import { afterAll, expect, test } from "bun:test";
import {
  linkSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  exitingProcess,
  livingProcess,
  tryHoldProcessFile,
  waitForExit,
  writeProcessFile,
} from "./process-file.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-process-file-"));
afterAll(() => rmSync(directory, { recursive: true }));

test("a recorded process is alive only while pid and start time match", () => {
  const path = join(directory, "one.json");

  writeProcessFile(path, process.pid);
  expect(livingProcess(path)).toBe(process.pid);
  writeFileSync(path, JSON.stringify({ pid: process.pid, startedTicks: "1" }));

  expect(livingProcess(path)).toBeNull();
});

test("a reader never sees a partly rewritten record", () => {
  const path = join(directory, "again.json");
  writeProcessFile(path, process.pid);
  const reader = openSync(path, "r");
  const whole = readFileSync(path, "utf8");

  writeProcessFile(path, 1);

  expect(readFileSync(reader, "utf8")).toBe(whole);
});

test("a file held by a live process cannot be acquired", () => {
  const path = join(directory, "held.lock");

  expect(tryHoldProcessFile(path)).toBe(true);
  expect(tryHoldProcessFile(path)).toBe(false);
});

test("a dead process's file is taken over, even if partly written", () => {
  for (const left of ['{"pid":1,"startedTicks":"never"}', "", "{"]) {
    const path = join(directory, "stale.lock");
    rmSync(path, { force: true });
    writeFileSync(path, left);

    expect(tryHoldProcessFile(path)).toBe(true);
    expect(livingProcess(path)).toBe(process.pid);
  }
  expect(readdirSync(directory).filter((name) => /\.\d+/.test(name))).toEqual([]);
});

test("takes over a file from an earlier process with the same pid that died acquiring it", () => {
  const path = join(directory, "linked.lock");
  writeFileSync(path, '{"pid":1,"startedTicks":"never"}');
  linkSync(path, `${path}.${process.pid}`);

  expect(tryHoldProcessFile(path)).toBe(true);
});

test("a process of an earlier boot is dead, although another has its pid and start time", () => {
  const path = join(directory, "booted.json");
  writeProcessFile(path, process.pid);
  const { pid, startedTicks } = JSON.parse(readFileSync(path, "utf8"));

  writeFileSync(path, JSON.stringify({ pid, startedTicks, bootId: "earlier" }));
  const earlier = livingProcess(path);
  writeFileSync(path, JSON.stringify({ pid, startedTicks }));

  expect([earlier, livingProcess(path)]).toEqual([null, process.pid]);
});

test("a process has not exited while any of its threads remains", async () => {
  const exitThread = process.arch === "x64" ? 60 : 93;
  const script = `
    const worker = new Worker("data:text/javascript,postMessage(1); Bun.sleepSync(60000)");
    await new Promise((resolve) => (worker.onmessage = resolve));
    const calls = { syscall: { args: ["i64", "i64"] } };
    require("bun:ffi").dlopen("libc.so.6", calls).symbols.syscall(${exitThread}, 0);`;
  const child = Bun.spawn([process.execPath, "-e", script]);
  while (!readFileSync(`/proc/${child.pid}/stat`, "utf8").includes(") Z ")) await Bun.sleep(5);

  const hasExited = await waitForExit(child.pid, 0);
  child.kill("SIGKILL");

  expect([hasExited, await waitForExit(child.pid, 30_000)]).toEqual([false, true]);
});

test("a killed process counts as exiting for as long as it is alive", async () => {
  const path = join(directory, "killed.json");
  const script =
    "const held = Buffer.alloc(2 ** 27, 1); console.log(); await Bun.sleep(60000); held";
  const child = Bun.spawn([process.execPath, "-e", script]);
  await child.stdout.getReader().read();
  writeProcessFile(path, child.pid);
  const before = exitingProcess(path);

  child.kill("SIGKILL");
  const seemsToStay = exitingProcess(path) === null && livingProcess(path) !== null;

  expect([before, seemsToStay]).toEqual([null, false]);
});
