import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Result } from "../../lib/result.ts";
import type { LocalStop } from "../../platform/local-tasks.ts";
import { readProcess } from "../drivers/process/process-table.ts";
import { hostKeyOf } from "../server/host-key.ts";
import { localTasks } from "./local-tasks.ts";
import { machineLabels } from "./machine-labels.ts";

const JOB_ID = crypto.randomUUID();

let directory = "";
const children: Bun.Subprocess[] = [];

beforeEach(() => {
  directory = realpathSync(mkdtempSync(join(tmpdir(), "nl-local-")));
  mkdirSync(join(directory, "tasks-6"));
});
afterEach(() => {
  for (const child of children.splice(0)) child.kill("SIGKILL");
  rmSync(directory, { recursive: true, force: true });
});

async function spawn(script: string, words: readonly string[], env = {}): Promise<Bun.Subprocess> {
  const argv = ["sh", "-c", `${script}; echo; read line`, ...words];
  const child = Bun.spawn(argv, { cwd: directory, env, stdin: "pipe", stdout: "pipe" });
  children.push(child);
  await child.stdout.getReader().read();
  return child;
}

const host = (nodeId: string): Promise<Bun.Subprocess> =>
  spawn("exec 3>tasks-6/task-host.lock", ["task-host", "--node", nodeId]);

const task = (attempt: number, env = {}): Promise<Bun.Subprocess> =>
  spawn("trap '' TERM", [], { NL_JOB_ID: JOB_ID, NL_ATTEMPT: `${attempt}`, NL_FENCE: "9", ...env });

function stopper(mayStopHost: boolean): () => Promise<Result<void, string>> {
  const node = { id: "n2", drivers: [], labels: machineLabels(directory) };
  const attempts = [{ id: `${JOB_ID}.1`, jobId: JOB_ID, number: 1, fence: 9, driver: "plain" }];
  const stop = { node, attempts, mayStopHost } as unknown as LocalStop;
  return () => new Promise((resolve) => localTasks("c1").stop(stop, resolve));
}

test("stops the node's task host and the attempt's processes, also without its directory", async () => {
  const [own, other, due, later] = await Promise.all([host("n2"), host("n3"), task(1), task(2)]);
  const stop = stopper(true);
  rmSync(directory, { recursive: true });

  const stopped = await stop();

  expect(stopped.ok).toBe(true);
  await Promise.all([own.exited, due.exited]);
  const signals = [own, due, other, later].map(({ signalCode }) => signalCode);
  expect(signals).toEqual(["SIGTERM", "SIGKILL", null, null]);
});

test("confirms nothing while a task host runs that must be spared", async () => {
  const [own, due] = await Promise.all([host("n2"), task(1)]);

  const stopped = await stopper(false)();

  expect(stopped.ok).toBe(false);
  expect([own.signalCode, due.signalCode]).toEqual([null, null]);
});

test("spares the same attempt on a node of another cluster", async () => {
  const own = await task(1, { NL_NODE_KEY: hostKeyOf(directory) });
  const foreign = await task(1, { NL_NODE_KEY: hostKeyOf(`${directory}-restored`) });

  await stopper(true)();

  await own.exited;
  expect(readProcess(foreign.pid)?.isZombie).toBe(false);
});
