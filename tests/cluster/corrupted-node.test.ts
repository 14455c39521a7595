import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Client as Channel } from "@grpc/grpc-js";
import type { Result } from "../../engine/lib/result.ts";
import { ERROR_CODES, type NlError } from "../../engine/model/error-code.ts";
import { defaultNodeConfig } from "../../engine/model/node/default-node-config.ts";
import { openNode } from "../../engine/node/open-node.ts";
import { type RunningNode, startNode } from "../../engine/node/server.ts";
import { AMPLE_DISK } from "../../engine/storage/disk/disk-watch.ts";
import { flipped } from "../support/corruption.ts";
import { type Draw, seeded } from "../support/seeded.ts";
import { runsTier } from "../support/tier.ts";
import { newJob } from "./harness/jobs.ts";
import { Lab } from "./harness/lab.ts";
import { listAll } from "./harness/list-all.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { openChannel, submitOnce } from "./harness/submit-once.ts";
import { until } from "./harness/until.ts";

/**
 * Flips a bit in each file of a stopped node's directory. The node must then either start and
 * repair itself from the leader, or refuse to start with a message. The other two nodes are real
 * processes; the damaged one runs in this process, to save the startup time at each flip.
 */

const SEED = Number(process.env["NL_SEED"] ?? 20_261_128);
const FLIPS = runsTier("release") ? 10 : 3;
/** `tests/contracts/corrupted-files.test.ts` flips many more bits in the log's files. */
const LOG_FLIPS = runsTier("release") ? 4 : 2;

const lab = new Lab();
const acked: string[] = [];
/** The files for which the rejection was also checked with a real process, once each. */
const asProcess = new Set<string>();
let cluster: LocalCluster;
let channel: Channel;
let victim = "";
let draw: Draw;

beforeAll(async () => {
  draw = seeded(SEED);
  cluster = await LocalCluster.serving(lab, "dev");
  const leader = await cluster.leader();
  victim = cluster.nodeIds.find((id) => id !== leader) ?? "";
  channel = openChannel(cluster.addressOf(leader), cluster.clientDirectory);
  for (let at = 0; at < 10; at++) await submit();
  await cluster.kill(victim);
});

afterAll(async () => {
  channel.close();
  cluster.closeClients();
  await lab.close();
});

const directory = (): string => join(cluster.root, victim);

const LOG_FILES = ["log.sqlite", "log.sqlite-wal", "mark", "log.pid", "snapshots/founding"];
const FILES = [
  ...LOG_FILES,
  "node.json",
  "agent.json",
  "certs/ca.pem",
  "certs/ca-key.pem",
  "certs/node.pem",
  "certs/node-key.pem",
];

/** Files that are never read at startup. `nl audit verify` detects changes to the audit log. */
const AUDIT = ["audit/applied.jsonl", "audit/refused.jsonl", "audit/seen"];
/** `absences` is empty in a complete cluster, so it has no bit to flip. */
const UNREAD = ["nl.log", "ballast", "ballast-log", "absences", ...AUDIT];

describe("flipped bits in a full node", () => {
  test("are tried in every file of its directory", () => {
    expect(filesUnder(directory()).sort()).toEqual([...FILES].sort());
  });

  for (const file of FILES) {
    const flips = LOG_FILES.includes(file) ? LOG_FLIPS : FLIPS;
    test(`in ${file}: the node repairs itself or exits with a message`, async () => {
      const outcomes = { started: 0, rejected: 0 };
      for (let at = 0; at < flips; at++)
        outcomes[await flipOnce(file, file !== "log.sqlite" || at % 2 === 1)] += 1;

      if (process.env["NL_TALLY"] === "1") console.log(file, outcomes);
      expect(outcomes.started + outcomes.rejected).toBe(flips);
      // The other nodes have the snapshot.
      if (file.startsWith("snapshots/")) expect(outcomes.started).toBe(flips);
    });
  }

  /** The directory looks intact; only the leader's record of the node's acks shows the rollback. */
  test("a directory restored from a backup catches up again", async () => {
    const backup = lab.path("backup");
    cpSync(directory(), backup, { recursive: true });
    await stopAfterUse(started(await start()), true);
    await stopAfterUse(started(await start()), true);
    rmSync(directory(), { recursive: true });
    cpSync(backup, directory(), { recursive: true });

    const node = started(await start());

    await untilWhole();
    await node.stop();
  });

  test("lose no acked job, and the node agrees with the others", async () => {
    const node = started(await start());
    const client = cluster.client();
    const ids = new Set((await listAll(client)).map(({ id }) => id));
    client.close();
    await untilWhole();
    await node.stop();

    expect(acked.filter((id) => !ids.has(id))).toEqual([]);
  });
});

/** `isKilled` stops the started node as a kill would, so that its WAL is not checkpointed. */
async function flipOnce(file: string, isKilled: boolean): Promise<"started" | "rejected"> {
  const path = join(directory(), file);
  const original = new Uint8Array(readFileSync(path));
  expect(original.length).toBeGreaterThan(0);
  const { what, bytes } = flipped(original, draw);
  writeFileSync(path, bytes ?? "");
  let isUndone = true;
  try {
    const node = await start();
    if (!node.ok) {
      await checkRejection(file, node.error);
      return "rejected";
    }
    await stopAfterUse(node.value, isKilled);
    isUndone = false;
    return "started";
  } catch (cause) {
    throw new Error(`${file}: ${what} (seed ${SEED}): ${String(cause)}`);
  } finally {
    if (isUndone) writeFileSync(path, original);
  }
}

/** Checks that the real program prints the same error and exits with its code. */
async function checkRejection(file: string, error: NlError): Promise<void> {
  expect(error.message).toMatch(/^[^\n]+$/);
  expect(error.message).not.toMatch(/\.ts:\d+/);
  expect(["refused", "low_disk", "disk_failed"]).toContain(error.code);
  if (asProcess.has(file)) return;
  asProcess.add(file);
  const agent = await cluster.nl(["agent", "--dir", directory(), "--roles", "server"]);
  const hint = error.hint === "" ? [] : [`hint: ${error.hint}`];
  const output = [`error: ${error.message}`, ...hint, `code: ${error.code}`];
  const code = ERROR_CODES[error.code].exit;
  expect(agent).toMatchObject({ code, stderr: `${output.join("\n")}\n` });
}

async function start(): Promise<Result<RunningNode, NlError>> {
  const opened = await openNode(directory());
  if (!opened.ok) return opened;
  return startNode({
    ...opened.value,
    disk: AMPLE_DISK,
    worker: null,
    reload: () => Promise.reject(new Error("nobody asks")),
    config: defaultNodeConfig({ cores: 2, profile: "development" }),
    version: "0.0.0-test",
    logger: { log: () => {} },
  });
}

function started(node: Result<RunningNode, NlError>): RunningNode {
  if (!node.ok) throw new Error(node.error.message);
  return node.value;
}

async function stopAfterUse(node: RunningNode, isKilled: boolean): Promise<void> {
  try {
    await submit();
    await untilWhole();
  } finally {
    const image = lab.path("image");
    if (isKilled) cpSync(directory(), image, { recursive: true });
    await node.stop();
    if (isKilled) {
      rmSync(directory(), { recursive: true });
      cpSync(image, directory(), { recursive: true });
      rmSync(image, { recursive: true });
    }
  }
}

async function submit(): Promise<void> {
  const job = newJob({ run: "true" });
  const { code, message } = await submitOnce(channel, job);
  expect({ code, message }).toEqual({ code: "ok", message: "" });
  acked.push(job.jobId);
}

/** Waits until the node is serving, is no longer damaged, and has the leader's state. */
async function untilWhole(): Promise<void> {
  const own = cluster.client([cluster.addressOf(victim)]);
  const others = cluster.client(
    cluster.nodeIds.filter((id) => id !== victim).map((id) => cluster.addressOf(id)),
  );
  await until(`${victim} is whole`, async () => {
    const [mine, theirs] = await Promise.all([own.getStatus(), others.getStatus()]);
    if (!mine.ok || !theirs.ok) throw new Error(JSON.stringify([mine, theirs]));
    const { ready, warnings, stateHash, appliedIndex } = mine.value;
    if (!ready || warnings.length > 0) throw new Error(JSON.stringify(mine.value));
    return appliedIndex === theirs.value.appliedIndex && stateHash === theirs.value.stateHash;
  });
  own.close();
  others.close();
}

function filesUnder(directory: string): string[] {
  return readdirSync(directory, { withFileTypes: true, recursive: true })
    .filter((found) => found.isFile())
    .map((found) => join(found.parentPath, found.name).slice(directory.length + 1))
    .filter((name) => !UNREAD.includes(name) && !name.startsWith("ballast-inodes/"));
}
