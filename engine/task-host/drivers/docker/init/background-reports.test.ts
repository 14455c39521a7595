import { expect, test } from "bun:test";
import type { RunningTask } from "../../task-driver.ts";
import { BackgroundReports } from "./background-reports.ts";

const KILLED = { exitCode: 137, signal: "SIGKILL", lostDetail: "" };

/** `|` stands for the separator. */
async function read(text: string, chunkBytes: number, containerExit = KILLED) {
  const reports = new BackgroundReports("key");
  const delivered: Uint8Array[] = [];
  const filter = reports.strip((_stream, bytes) => void delivered.push(bytes));
  const bytes = Buffer.from(text.replaceAll("|", "\x1e"));
  for (let at = 0; at < bytes.length; at += chunkBytes)
    await filter.onOutput("stderr", bytes.subarray(at, at + chunkBytes));
  filter.end();
  const exit = await reports.follow({ exited: Promise.resolve(containerExit) } as RunningTask)
    .exited;
  return { output: Buffer.concat(delivered).toString().replaceAll("\x1e", "|"), exit };
}

test.each<[string, string, object]>([
  ["a||key|3/gzip/sh|b", "a|b", { exitCode: 3, signal: "", killedProcesses: ["gzip", "sh"] }],
  ["|key|0!|", "", { exitCode: 0, oomKilled: true }],
  ["|key|0/gzip|late|key|0|", "late", { exitCode: 0, killedProcesses: [] }],
  ["|other|0|key|x|key|256|ke", "|other|0|key|x|key|256|ke", KILLED],
  ["a|key|0/cut", "a|key|0/cut", KILLED],
])("%s is the output %s, however it is split", async (text, output, exit) => {
  for (let chunkBytes = 1; chunkBytes <= text.length; chunkBytes++)
    expect(await read(text, chunkBytes)).toMatchObject({ output, exit });
});

test("a report gives no outcome to a task that was lost", async () => {
  const lost = { ...KILLED, lostDetail: "the daemon stopped" };

  expect((await read("|key|0/gzip|", 99, lost)).exit).toMatchObject(lost);
});

test("a report without an end holds back no further output", async () => {
  let deliveredBytes = 0;
  const filter = new BackgroundReports("key").strip((_stream, bytes) => {
    deliveredBytes += bytes.length;
  });

  await filter.onOutput("stderr", Buffer.from("\x1ekey\x1e".padEnd(5_000)));

  expect(deliveredBytes).toBe(5_000);
});
