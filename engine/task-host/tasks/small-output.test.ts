import { afterEach, beforeEach, expect, test } from "bun:test";
import { cpSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../../tests/cluster/harness/until.ts";
import { ok } from "../../lib/result.ts";
import type { AttemptId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { attemptDirectory, outputDirectory } from "../../model/node/host-directories.ts";
import { NOT_MEASURED } from "../../model/usage/measured-use.ts";
import type { TaskStatus } from "../../platform/task-host.ts";
import { DriverLadder } from "../drivers/driver-ladder.ts";
import type { RunningTask, TaskDriver, TaskExit, TaskLaunch } from "../drivers/task-driver.ts";
import { bootMillis } from "../lease/boot-clock.ts";
import { LeaseFile } from "../lease/lease-file.ts";
import { OutputRetention } from "../output/output-retention.ts";
import { TaskOutput } from "../output/task-output.ts";
import { decodeStatus, encodeStatus } from "../wire.ts";
import { JOURNAL_FILE, Journal } from "./journal.ts";
import { Tasks } from "./tasks.ts";

const attemptId = "testtesttest.1" as AttemptId;
const spec = { ...SPEC_DEFAULTS, name: "", command: ["x"], image: "", env: {}, labels: {} };
const SUCCESS = { ...NOT_MEASURED, exitCode: 0, signal: "", oomKilled: false, lostDetail: "" };

let root = "";
const journals: Journal[] = [];
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-small-"));
});
afterEach(async () => {
  for (const journal of journals.splice(0)) await journal.close();
  rmSync(root, { recursive: true, force: true });
});

/** A host whose one task writes and exits when the test says so. */
async function openHost(directory: string, outlivesHost = false) {
  const [launched, exit] = [Promise.withResolvers<TaskLaunch>(), Promise.withResolvers<TaskExit>()];
  const status = { name: "unshare", usable: true, detail: "", limits: [] } as const;
  const driver: TaskDriver = {
    name: status.name,
    outlivesHost,
    probe: async () => ({ status, runsUnnamed: true }),
    start: async (launch) => {
      launched.resolve(launch);
      return ok({ pid: 0, exited: exit.promise } as RunningTask);
    },
    adopt: async () => null,
    remove: async () => undefined,
    sweep: async () => undefined,
  };
  const journal = await Journal.open(join(directory, JOURNAL_FILE));
  if (!journal.ok) throw new Error(journal.error.detail);
  journals.push(journal.value);
  const tasks = new Tasks({
    directory,
    journal: journal.value,
    ladder: new DriverLadder([driver], { choice: "auto", plainFor: "everyone" }),
    leaseFile: new LeaseFile(join(directory, "lease.json")),
    outputRetention: new OutputRetention({ directory, settings: { minFreeBytes: 0 } }),
  });
  const lease = { termAfterMillis: 600_000, killAfterMillis: 600_000, servers: [] };
  tasks.renew({ sentAtBootMillis: bootMillis(), ...lease });
  const ended = Promise.withResolvers<TaskStatus>();
  tasks.listen((one) => one.phase === "exited" && ended.resolve(one));
  tasks.recover();
  const start = async (): Promise<TaskLaunch["onOutput"]> => {
    await tasks.start({ attemptId, fence: 1, clusterId: "c", principal: "user/alice", spec });
    return (await launched.promise).onOutput;
  };
  const finish = (): Promise<TaskStatus> => {
    exit.resolve(SUCCESS);
    return ended.promise;
  };
  return { tasks, start, finish, ended: ended.promise };
}

/** A new host on what the disk has at this moment. */
function crash(): ReturnType<typeof openHost> {
  const copy = mkdtempSync(join(root, "next-"));
  for (const name of [JOURNAL_FILE, "tasks"].filter((one) => existsSync(join(root, one))))
    cpSync(join(root, name), join(copy, name), { recursive: true });
  return openHost(copy);
}

async function textOf(output: TaskOutput | null): Promise<string> {
  const { signal } = new AbortController();
  const request = { offset: 0, tailBytes: 0, follow: false, holds: false, signal };
  const chunks = await Array.fromAsync(output?.read(request) ?? []);
  return chunks.map(({ data, skippedCause }) => `${skippedCause}${Buffer.from(data)}`).join("");
}

function readAsAgent(status: TaskStatus): Promise<string> {
  const output = new TaskOutput(outputDirectory(root, attemptId), { keepBytes: 0 });
  output.find(decodeStatus(encodeStatus(status)));
  return textOf(output);
}

const hasDirectory = (): boolean => existsSync(attemptDirectory(root, attemptId));

test.each([0, 3, 900, 1000, 20_000])("a completed task keeps %d bytes in a crash", async (size) => {
  const host = await openHost(root);
  const write = await host.start();
  const parts = ["a".repeat(size), "error", "b".repeat(size)];

  for (const [at, part] of parts.entries())
    write(at === 1 ? "stderr" : "stdout", Buffer.from(part));
  const status = await host.finish();

  expect(hasDirectory()).toBe(size > 3);
  expect(await readAsAgent(status)).toBe(parts.join(""));
  expect(await textOf(host.tasks.output(attemptId))).toBe(parts.join(""));
  expect(await textOf((await crash()).tasks.output(attemptId))).toBe(parts.join(""));
});

test("a task whose output a crash has lost fails, and its output is marked", async () => {
  const write = await (await openHost(root)).start();
  write("stdout", Buffer.from("early"));

  const status = await (await crash()).ended;

  expect(status).toMatchObject({ end: "agent-fault", exitCode: null, outputAtLeast: true });
});

test.each(["a reader", "some time", "a driver that outlives the host"])(
  "with %s, the output of a running task outlasts a crash",
  async (cause) => {
    const host = await openHost(root, cause.includes("driver"));
    (await host.start())("stdout", Buffer.from("early"));

    if (cause === "a reader") await textOf(host.tasks.output(attemptId));
    if (cause === "some time") await until("the output has a file", hasDirectory);
    const next = await crash();
    await next.ended;

    expect(await textOf(next.tasks.output(attemptId))).toBe("early");
  },
);

test.each(["before", "after"])("an agent that comes %s the exit finds files", async (when) => {
  const host = await openHost(root);
  const write = await host.start();

  if (when === "before") host.tasks.onAgentChange();
  write("stdout", Buffer.from("line"));
  const status = await host.finish();
  if (when === "after") host.tasks.onAgentChange();

  expect(await readAsAgent({ ...status, smallOutput: undefined })).toBe("line");
  await host.tasks.remove(attemptId);
  expect(hasDirectory()).toBe(false);
});
