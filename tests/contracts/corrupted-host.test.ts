import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Subprocess } from "bun";
import type { OutputChunk } from "../../engine/platform/output-reader.ts";
import type { TaskRequest } from "../../engine/platform/task-host.ts";
import type { TaskHostClient } from "../../engine/task-host/client/task-host-client.ts";
import { flipped } from "../support/corruption.ts";
import { type Draw, seeded } from "../support/seeded.ts";
import { runsTier } from "../support/tier.ts";
import { Agent, taskRequest } from "./task-host.ts";
import { HostLab } from "./task-host-lab.ts";

/**
 * Flips any single byte of any file of a killed task host. The next host must know what ran and
 * how it ended, or reject the directory with a message. No attempt starts twice, and no output is
 * returned that was not written.
 */

const SEED = Number(process.env["NL_SEED"] ?? 20_261_128);
/** Flips in the journal, which decides what starts again. Each one costs a host start. */
const FLIPS = runsTier("release") ? 10 : 5;
const OTHER_FLIPS = runsTier("release") ? 3 : 1;
const EXIT_DAMAGED = 74;
const JOURNAL = "tasks.journal";

const lab = new HostLab("plain");
/** One line for each start of a task. */
const began = join(lab.directory, "..", "began");
const image = join(lab.directory, "..", "image");
const echoCommand = (word: string, then: string): readonly string[] => [
  "sh",
  "-c",
  `echo x >> ${began}; echo ${word}; echo "${word}!" >&2; ${then}`,
];
const ended: Task = taskRequest(echoCommand("ended", "exit 3"));
const cut: Task = taskRequest(echoCommand("cut", "exec sleep 600"));
const BEGUN = "x\nx\n";
let draw: Draw;
let host: Subprocess<"ignore", "ignore", "pipe"> | null = null;

type Task = ReturnType<typeof taskRequest>;

beforeAll(async () => {
  draw = seeded(SEED);
  const { agent } = await serving();
  agent.renew();
  for (const request of [ended, cut])
    expect(await agent.start(request)).toMatchObject({ ok: true });
  await agent.phase(ended.attemptId, "exited");
  await lab.until(() => existsSync(began) && readFileSync(began, "utf8") === BEGUN);
  await agent.phase(cut.attemptId, "running");
  agent.disconnect();
  await killHost();
  cpSync(lab.directory, image, { recursive: true, filter: (path) => !path.endsWith(".sock") });
});

afterAll(async () => {
  await killHost();
  await lab.tearDown();
});

/** Files that are only informational. */
const UNREAD = ["task-host.log"];

const filesUnder = (directory: string): readonly string[] =>
  readdirSync(directory, { withFileTypes: true, recursive: true })
    .filter((found) => found.isFile() && !UNREAD.includes(found.name))
    .map((found) => join(found.parentPath, found.name).slice(directory.length + 1))
    .filter((name) => readFileSync(join(directory, name)).length > 0);

describe("flipped bits in each file of a task host", () => {
  test("are survived, or rejected with a message", async () => {
    const outcomes = new Map<string, string>();
    for (const file of filesUnder(image)) {
      const counts = await flipOften(file, file === JOURNAL ? FLIPS : OTHER_FLIPS);
      outcomes.set(file, JSON.stringify(counts));
      if (file !== JOURNAL) expect([file, counts.rejects]).toEqual([file, 0]);
    }

    if (process.env["NL_TALLY"] === "1") console.log(outcomes);
    const names = [...outcomes.keys()].map((name) => name.split("/").at(-1));
    for (const name of [JOURNAL, "lease.json", "task-host.pid", "stdout.head", "stderr.head"]) {
      expect(names).toContain(name);
    }
  });
});

async function flipOften(file: string, flips: number) {
  const counts = { serves: 0, rejects: 0 };
  for (let at = 0; at < flips; at++) counts[await flipOnce(file)] += 1;
  return counts;
}

async function flipOnce(file: string): Promise<"serves" | "rejects"> {
  rmSync(lab.directory, { recursive: true, force: true });
  cpSync(image, lab.directory, { recursive: true });
  const { what, bytes } = flipped(new Uint8Array(readFileSync(join(image, file))), draw);
  writeFileSync(join(lab.directory, file), bytes ?? "");
  try {
    const found = await serving().catch(checkRejection);
    if (found === null) return "rejects";
    await checkServes(found);
    found.agent.disconnect();
    await killHost();
    return "serves";
  } catch (cause) {
    throw new Error(`${file}: ${what} (seed ${SEED}): ${String(cause)}`);
  }
}

class Rejection extends Error {
  readonly code: number;

  constructor(code: number, sentence: string) {
    super(sentence);
    this.code = code;
  }
}

type Serving = { readonly agent: Agent; readonly client: TaskHostClient };

/** An agent of a newly started host. Throws if the host rejects the directory and exits. */
async function serving(): Promise<Serving> {
  const process_ = Bun.spawn([...lab.commandFor(lab.directory)], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  host = process_;
  await lab.until(() => process_.exitCode !== null || lab.hostPid() === process_.pid);
  if (process_.exitCode !== null) {
    throw new Rejection(process_.exitCode, await new Response(process_.stderr).text());
  }
  const client = lab.connect();
  const agent = new Agent({
    connect: () => client,
    bootMillis: () => lab.bootMillis(),
    until: (holds) => lab.until(holds),
    exits: (code) => lab.exits(code),
    runsOn: lab.runsOn,
    tearDown: () => lab.tearDown(),
  });
  await agent.listed();
  return { agent, client };
}

function checkRejection(cause: unknown): null {
  if (!(cause instanceof Rejection)) throw cause;
  expect(cause.code).toBe(EXIT_DAMAGED);
  expect(cause.message).toMatch(/^[^\n]+ is damaged at line \d+: [^\n]+\n$/);
  return null;
}

async function checkServes({ agent, client }: Serving): Promise<void> {
  agent.renew();
  expect(await agent.phase(ended.attemptId, "exited")).toMatchObject({
    end: "exited",
    exitCode: 3,
  });
  expect((await agent.phase(cut.attemptId, "exited")).end).toBe("agent-fault");
  for (const request of [ended, cut]) await agent.start(request);
  expect(readFileSync(began, "utf8")).toBe(BEGUN);
  expect(await readBytes(client, ended, "ended")).toBe("ended\nended!\n".length);
  // Only the stored bytes show how much it wrote, so the status marks a lower bound.
  expect(agent.tasks.get(cut.attemptId)?.outputAtLeast).toBe(true);
  expect(await readBytes(client, cut, "cut")).toBeLessThanOrEqual("cut\ncut!\n".length);
}

/** Each stream must have what was written or nothing. Returns the reported byte count. */
async function readBytes(
  client: TaskHostClient,
  { attemptId }: TaskRequest,
  word: string,
): Promise<number> {
  const { signal } = new AbortController();
  const chunks: OutputChunk[] = [];
  const request = { attemptId, offset: 0, tailBytes: 0, follow: false, holds: false, signal };
  for await (const chunk of client.read(request)) chunks.push(chunk);
  const seen = { stdout: "", stderr: "", none: "" };
  let bytes = 0;
  for (const { stream, data, skippedBytes } of chunks) {
    seen[stream] += new TextDecoder().decode(data);
    bytes += data.length + skippedBytes;
  }
  expect(["", `${word}\n`]).toContain(seen.stdout);
  expect(["", `${word}!\n`]).toContain(seen.stderr);
  return bytes;
}

/** Kills the host, which releases its lock, as when the whole node dies. */
async function killHost(): Promise<void> {
  host?.kill("SIGKILL");
  await host?.exited;
  host = null;
}
