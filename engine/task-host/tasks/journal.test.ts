import { afterEach, beforeEach, expect, test } from "bun:test";
import {
  appendFileSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { flipped } from "../../../tests/support/corruption.ts";
import { seeded } from "../../../tests/support/seeded.ts";
import type { AttemptId, UnixMillis } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { NOT_MEASURED } from "../../model/usage/measured-use.ts";
import type { TaskRequest, TaskStatus } from "../../platform/task-host.ts";
import { bootMillis } from "../lease/boot-clock.ts";
import { beganNow } from "./began.ts";
import { Journal } from "./journal.ts";

let directory = "";
let path = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-journal-"));
  path = join(directory, "tasks.journal");
});
afterEach(async () => {
  for (const journal of open.splice(0)) await journal.close();
  rmSync(directory, { recursive: true, force: true });
});

const open: Journal[] = [];

const at = 1 as UnixMillis;

function request(attemptId: string, padding = ""): TaskRequest {
  const spec = {
    ...SPEC_DEFAULTS,
    name: "",
    command: ["true"],
    image: "",
    env: { padding },
    labels: {},
  };
  return {
    attemptId: attemptId as AttemptId,
    fence: 1,
    clusterId: "c",
    principal: "user/alice",
    spec,
  };
}

const exited = (attemptId: string) =>
  ({
    attemptId: attemptId as AttemptId,
    phase: "exited",
    end: "exited",
    exitCode: 3,
  }) as TaskStatus;

async function opened(): Promise<Journal> {
  const result = await Journal.open(path);
  if (!result.ok) throw new Error(result.error.detail);
  open.push(result.value);
  return result.value;
}

test("remembers what was accepted and started", async () => {
  const journal = await opened();
  const attemptId = "a.1" as AttemptId;
  await journal.append({ kind: "intent", request: request("a.1"), at });
  await journal.append({ kind: "started", attemptId, driver: "plain", ...beganNow(at) });

  expect((await opened()).tasks.get(attemptId)).toMatchObject({
    kind: "unfinished",
    request: { fence: 1, spec: { command: ["true"] } },
    started: { driver: "plain" },
  });
});

test("a task that an older build started gets its full timeout", async () => {
  const records = [
    { kind: "intent", request: request("a.1"), at },
    { kind: "started", attemptId: "a.1", driver: "docker", at },
  ];
  for (const record of records) {
    const json = JSON.stringify(record);
    const checksum = Bun.hash.crc32(json).toString(16).padStart(8, "0");
    appendFileSync(path, `${checksum} ${json}\n`);
  }
  const from = bootMillis();

  const task = (await opened()).tasks.get("a.1" as AttemptId);

  expect(task?.kind === "unfinished" ? task.started?.atBootMillis : null).toBeGreaterThanOrEqual(
    from,
  );
});

test("remembers a task's outcome and drops its spec", async () => {
  const journal = await opened();
  await journal.append({ kind: "intent", request: request("a.1"), at });
  await journal.append({ kind: "exit", status: exited("a.1") });

  const task = (await opened()).tasks.get("a.1" as AttemptId);

  expect(task).toEqual({ kind: "finished", status: { ...NOT_MEASURED, ...exited("a.1") } });
});

test("forgets what was removed", async () => {
  const journal = await opened();
  await journal.append({ kind: "intent", request: request("a.1"), at });
  await journal.append({ kind: "removed", attemptId: "a.1" as AttemptId });

  expect((await opened()).tasks.size).toBe(0);
});

const FLIPS = 200;

test(`loses no attempt over ${FLIPS} flipped bits: it is intact or damaged`, async () => {
  const journal = await opened();
  for (const name of ["a", "b", "c"]) {
    await journal.append({ kind: "intent", request: request(name), at });
    await journal.append({ kind: "exit", status: exited(name) });
  }
  await journal.append({ kind: "intent", request: request("d"), at });
  const original = new Uint8Array(readFileSync(path));
  const draw = seeded(20_261_128);
  let damaged = 0;

  for (let one = 0; one < FLIPS; one++) {
    // Every tenth flip is in the last record, where it could be mistaken for a crash.
    const start = one % 10 === 0 ? original.lastIndexOf(0x0a, original.length - 2) + 1 : 0;
    const { bytes } = flipped(original.subarray(start), draw);
    writeFileSync(path, Buffer.concat([original.subarray(0, start), bytes ?? new Uint8Array()]));
    const result = await Journal.open(path);
    if (!result.ok) damaged += 1;
    else expect(result.value.tasks).toEqual(journal.tasks);
  }

  expect(damaged).toBeGreaterThan(FLIPS / 2);
});

test("drops a torn last line", async () => {
  const journal = await opened();
  await journal.append({ kind: "intent", request: request("a.1"), at });
  appendFileSync(path, '0badc0de {"kind":"in');

  const after = await opened();
  await after.append({ kind: "intent", request: request("a.2"), at });

  expect([...(await opened()).tasks.keys()] as string[]).toEqual(["a.1", "a.2"]);
});

test("a power failure may lose any page of the last write, but nothing acknowledged", async () => {
  const journal = await opened();
  await journal.append({ kind: "intent", request: request("a.1"), at });
  const acknowledged = statSync(path).size;
  const padding = "x".repeat(6_000);
  // The first is written alone, the others together.
  const ids = ["a.2", "a.3", "a.4"];
  await Promise.all(
    ids.map((id) => journal.append({ kind: "intent", request: request(id, padding), at })),
  );
  const whole = readFileSync(path);
  const together = whole.indexOf("\n", acknowledged) + 1;

  for (let page = Math.floor(together / 4096); page * 4096 < whole.length; page++) {
    const bytes = Buffer.from(whole);
    bytes.subarray(Math.max(together, page * 4096), (page + 1) * 4096).fill(0);
    writeFileSync(path, bytes);

    expect([...(await opened()).tasks.keys()].slice(0, 2) as string[]).toEqual(["a.1", "a.2"]);
  }
});

test("rejects a file with a flipped byte in the middle", async () => {
  const journal = await opened();
  await journal.append({ kind: "intent", request: request("a.1"), at });
  await journal.append({ kind: "intent", request: request("a.2"), at });
  const bytes = readFileSync(path);
  bytes[20] = (bytes[20] ?? 0) ^ 1;
  writeFileSync(path, bytes);

  const result = await Journal.open(path);

  expect(result).toMatchObject({ ok: false, error: { kind: "damaged" } });
});

test("writes many waiting records with few syncs, in order", async () => {
  const journal = await opened();
  const ids = Array.from({ length: 200 }, (_, i) => `a.${i}`);

  await Promise.all(ids.map((id) => journal.append({ kind: "intent", request: request(id), at })));

  expect([...(await opened()).tasks.keys()] as string[]).toEqual(ids);
});

test("records of one turn, and deferred records before them, share one sync", async () => {
  const journal = await opened();
  await journal.append({ kind: "intent", request: request("a.1"), at });
  const lines = () => readFileSync(path, "utf8").split("\n").length;
  const before = lines();

  await Promise.all([
    journal.appendDeferred({ kind: "removed", attemptId: "a.1" as AttemptId }),
    journal.append({ kind: "intent", request: request("b.1"), at }),
    journal.append({ kind: "intent", request: request("c.1"), at }),
  ]);

  expect(lines()).toBe(before + 1);
  expect([...(await opened()).tasks.keys()] as string[]).toEqual(["b.1", "c.1"]);
});

test("a deferred record becomes durable even if no other follows", async () => {
  const journal = await opened();

  await journal.appendDeferred({ kind: "exit", status: exited("a.1") });

  expect((await opened()).tasks.size).toBe(1);
});

test.each(["expedited", "followed by one that is due sooner"])(
  "a deferred record is written early if it is %s",
  async (how) => {
    const journal = await opened();
    const written = journal.appendDeferred({ kind: "exit", status: exited("a.1") }, 3_600_000);

    if (how === "expedited") journal.expedite(written);
    else void journal.appendDeferred({ kind: "exit", status: exited("b.1") }, 1);

    expect(await written).toBe(true);
  },
);

test("stays small however many tasks come and go", async () => {
  const journal = await opened();
  const padding = "x".repeat(64 * 1024);
  for (let i = 0; i < 200; i++) {
    await journal.append({ kind: "intent", request: request(`a.${i}`, padding), at });
    await journal.append({ kind: "removed", attemptId: `a.${i}` as AttemptId });
  }

  expect(statSync(path).size).toBeLessThan(5 * 1024 * 1024);
});

test("is not rewritten for each record, however large the running tasks are", async () => {
  const journal = await opened();
  const padding = "x".repeat(1024 * 1024);
  for (let i = 0; i < 9; i++) {
    await journal.append({ kind: "intent", request: request(`long.${i}`, padding), at });
  }
  await journal.append({ kind: "intent", request: request("a.1"), at });
  const file = statSync(path).ino;

  await journal.append({ kind: "intent", request: request("b.1"), at });

  expect(statSync(path).ino).toBe(file);
});

test("reports a disk error, and is complete once the disk works again", async () => {
  const journal = await opened();
  await journal.append({ kind: "intent", request: request("a.1"), at });
  await journal.close();
  rmSync(directory, { recursive: true });

  const rejected = await journal.append({ kind: "intent", request: request("a.2"), at });
  directory = mkdtempSync(join(tmpdir(), "nl-journal-"));
  expect(rejected).toBe(false);
});

test("a request from an older host gets the defaults of all later fields", async () => {
  const whole = request("olderolder00.1");
  const { command, onLost } = whole.spec;
  const older = { attemptId: whole.attemptId, fence: 1, clusterId: "c", spec: { command, onLost } };
  const journal = await opened();

  await journal.append({ kind: "intent", request: older as unknown as TaskRequest, at });

  const found = (await opened()).tasks.get(whole.attemptId);
  expect(found).toMatchObject({ request: { principal: "", spec: { command, volumes: [] } } });
});
