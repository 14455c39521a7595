import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { plainSandbox } from "./process/plain.ts";
import { ProcessDriver } from "./process/process-driver.ts";
import { markedProcesses } from "./process/process-table.ts";
import { MARKS } from "./process/sandbox.ts";

test("a probe kills no process that it has not started", async () => {
  const hostDirectory = mkdtempSync(join(tmpdir(), "nl-probe-"));
  const driver = new ProcessDriver({ sandbox: plainSandbox(), cgroups: null, hostDirectory });
  const env = Object.fromEntries(MARKS.map((name) => [name, ""]));
  const other = Bun.spawn(["/bin/cat"], { env, stdin: "pipe" });

  const { status } = await driver.probe();
  await other.stdin.end();
  await other.exited;
  rmSync(hostDirectory, { recursive: true });

  expect(status.usable).toBe(true);
  expect(other.signalCode).toBeNull();
});

test("no process has the marks of no task", () => {
  expect(markedProcesses()).toEqual([]);
});
