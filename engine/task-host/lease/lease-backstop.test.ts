import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { attemptId, type JobId, type UnixMillis } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { Lease, TaskRequest } from "../../platform/task-host.ts";
import { readProcess } from "../drivers/process/process-table.ts";
import { JOURNAL_FILE, Journal } from "../tasks/journal.ts";
import { bootId, bootMillis } from "./boot-clock.ts";
import { LeaseBackstop } from "./lease-backstop.ts";
import { LEASE_FILE, LeaseFile } from "./lease-file.ts";

const HOUR_MILLIS = 3_600_000;
const EXEMPT = { isExempt: true, index: 5 };

let directory = "";
let host: Bun.Subprocess;
let backstop: LeaseBackstop;
let responds = false;
const children: Bun.Subprocess[] = [];

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "nl-backstop-"));
  host = await spawn({});
  const startedTicks = readFileSync(`/proc/${host.pid}/stat`, "latin1").split(" ")[21];
  const record = { pid: host.pid, startedTicks, bootId: bootId() };
  writeFileSync(join(directory, "task-host.pid"), JSON.stringify(record));
  responds = false;
  backstop = new LeaseBackstop({
    directories: () => [directory],
    responds: async () => responds,
    logger: { log: () => undefined },
  });
});
afterEach(() => {
  for (const child of children.splice(0)) child.kill("SIGKILL");
  rmSync(directory, { recursive: true });
});

async function spawn(env: Record<string, string>): Promise<Bun.Subprocess> {
  const child = Bun.spawn(["sh", "-c", "echo; read line"], { env, stdin: "pipe", stdout: "pipe" });
  children.push(child);
  await child.stdout.getReader().read();
  return child;
}

async function task(spec: Partial<JobSpec> = {}, isBound?: true): Promise<Bun.Subprocess> {
  const jobId = crypto.randomUUID().slice(-12) as JobId;
  const request = { attemptId: attemptId(jobId, 1), fence: 9, spec, isBound } as TaskRequest;
  const journal = await Journal.open(join(directory, JOURNAL_FILE));
  if (!journal.ok) throw new Error(journal.error.detail);
  await journal.value.append({ kind: "intent", request, at: 0 as UnixMillis });
  await journal.value.close();
  return spawn({ NL_JOB_ID: jobId, NL_ATTEMPT: "1", NL_FENCE: "9" });
}

const lease = (termAfterMillis: number, killAfterMillis: number, ageMillis: number): Lease => ({
  sentAtBootMillis: bootMillis() - ageMillis,
  termAfterMillis,
  killAfterMillis,
  servers: [],
});
const expired = (): Lease => lease(100, 200, 1_000);
const valid = (): Lease => lease(HOUR_MILLIS, HOUR_MILLIS, 0);

const store = (stored: Lease): void => new LeaseFile(join(directory, LEASE_FILE)).write(stored);
const isAlive = ({ pid }: Bun.Subprocess): boolean => readProcess(pid)?.isZombie === false;

test("kills the tasks and their host by its stored lease, if the agent has none", async () => {
  const due = await task();
  store(expired());

  await backstop.check();

  await Promise.all([due.exited, host.exited]);
  expect([due.signalCode, host.signalCode]).toEqual(["SIGKILL", "SIGKILL"]);
});

test("spares the tasks that outlive the lease, and their host", async () => {
  const due = [await task(), await task({ lostAfterMillis: 500 })];
  const spared = [
    await task({ onLost: "wait" }),
    await task({ lostAfterMillis: HOUR_MILLIS }),
    await task({}, true),
  ];
  backstop.renew(expired());

  await backstop.check();

  expect(due.map(isAlive)).toEqual([false, false]);
  expect([...spared, host].map(isAlive)).toEqual([true, true, true, true]);
});

test("a lease that arrives after a suspend does not save the tasks of the expired one", async () => {
  const due = await task();
  backstop.renew(expired());

  backstop.renew(valid());

  await due.exited;
  expect(due.signalCode).toBe("SIGKILL");
});

const HARMLESS: Record<string, () => void> = {
  "the agent has a valid lease": () => {
    backstop.renew(valid());
    store(expired());
  },
  "an older lease arrives late": () => {
    backstop.renew(valid());
    backstop.renew(lease(HOUR_MILLIS, HOUR_MILLIS, 2 * HOUR_MILLIS));
  },
  "the host has renewed the lease itself": () => {
    store(valid());
    backstop.renew(expired());
  },
  "the grace period has not ended": () => backstop.renew(lease(100, HOUR_MILLIS, 1_000)),
  "the node is exempt": () => backstop.renew({ ...expired(), exemption: EXEMPT }),
  "the stored lease is exempt": () => store({ ...expired(), exemption: EXEMPT }),
  "no lease is known": () => undefined,
  "the host responds": () => {
    responds = true;
    backstop.renew(expired());
  },
  "the host's pid belongs to another process": () => {
    const record = { pid: host.pid, startedTicks: "1", bootId: bootId() };
    writeFileSync(join(directory, "task-host.pid"), JSON.stringify(record));
    backstop.renew(expired());
  },
};

test.each(Object.entries(HARMLESS))("kills nothing if %s", async (_title, arrange) => {
  const running = await task();
  arrange();

  await backstop.check();

  expect([running, host].map(isAlive)).toEqual([true, true]);
});
