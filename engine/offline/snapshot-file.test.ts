import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isMissing } from "../../tests/support/requirements.ts";
import { runsTier } from "../../tests/support/tier.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import type { PeerId, Term } from "../model/ids.ts";
import type { SnapshotMeta } from "../raft/types.ts";
import { encodeState } from "../state/snapshot/state-walk.ts";
import { job, TestCluster } from "../state/testing/test-cluster.ts";
import { digestOf } from "../storage/snapshots/snapshot-bytes.ts";
import { readSnapshotFile, writeSnapshotFile } from "./snapshot-file.ts";

/** Odd, so that every bit of a byte is flipped somewhere. */
const STRIDE_BYTES = runsTier("ci") ? 1 : 7;

let root: string;
let path: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-saved-"));
  path = join(root, "monday.snap");
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

function sample(): { readonly bytes: Uint8Array; readonly snapshot: SnapshotMeta } {
  const cluster = new TestCluster({ nodes: 1 });
  for (const number of [1, 2, 3]) cluster.submit(number, { name: `job-${number}` });
  const bytes = encodeState(cluster.state);
  const conf = {
    voters: [1 as PeerId],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  };
  const position = { index: cluster.state.appliedIndex, term: 3 as Term };
  const digest = digestOf(bytes);
  const snapshot = { ...position, conf, id: "9-3-1", bytes: bytes.length, sha256: digest.sha256() };
  return { bytes, snapshot };
}

async function* inChunks(
  bytes: Uint8Array,
  end: NlError | null = null,
): AsyncGenerator<Result<Uint8Array, NlError>> {
  for (let at = 0; at < bytes.length; at += 100) yield ok(bytes.subarray(at, at + 100));
  if (end !== null) yield err(end);
}

async function save(change: {
  readonly bytes?: Uint8Array;
  readonly end?: NlError;
  readonly mayReplace?: boolean;
}): Promise<Result<void, NlError>> {
  const { bytes, snapshot } = sample();
  return writeSnapshotFile(path, {
    snapshot,
    chunks: inChunks(change.bytes ?? bytes, change.end ?? null),
    mayReplace: change.mayReplace ?? false,
    onProgress: () => {},
  });
}

const rejectionOf = async (): Promise<string> => {
  const read = await readSnapshotFile(path);
  return read.ok ? "accepted" : read.error.message;
};

describe("a saved snapshot", () => {
  test("is the state that was saved, and private", async () => {
    const { snapshot } = sample();
    expect(await save({})).toEqual({ ok: true, value: undefined });

    const read = await readSnapshotFile(path);

    if (!read.ok) throw new Error(read.error.message);
    expect(read.value.snapshot).toEqual(snapshot);
    expect([...read.value.state.jobs.keys()]).toEqual([1, 2, 3].map(job));
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(readdirSync(root)).toEqual(["monday.snap"]);
  });

  test("is rejected with a message when any byte has changed", async () => {
    await save({});
    const bytes = readFileSync(path);
    for (let at = 0; at < bytes.length; at += STRIDE_BYTES) {
      const rotten = Uint8Array.from(bytes);
      rotten[at] = (rotten[at] ?? 0) ^ (1 << (at % 8));
      writeFileSync(path, rotten);
      expect({ at, message: await rejectionOf() }).toEqual({
        at,
        message: expect.stringMatching(/damaged|differs|not (a|an nl) snapshot|upgrade/),
      });
    }
  });

  test("is rejected when truncated at any point, or followed by extra data", async () => {
    await save({});
    const bytes = readFileSync(path);
    for (let length = 0; length < bytes.length; length += STRIDE_BYTES) {
      writeFileSync(path, bytes.subarray(0, length));
      expect({ length, message: await rejectionOf() }).not.toEqual({ length, message: "accepted" });
    }
    writeFileSync(path, Buffer.concat([bytes, Buffer.from("x")]));
    expect(await rejectionOf()).toContain("instead of");
  });

  test("of another file type is reported as such", async () => {
    writeFileSync(path, "");
    expect(await rejectionOf()).toEndWith("it is empty");
    writeFileSync(path, "SQLite format 3\0");
    expect(await rejectionOf()).toContain("not an nl snapshot");
  });

  test("of a newer format reports that nl is too old, not that the file is damaged", async () => {
    writeFileSync(path, "nl-snapshot 2 whatever comes then");

    expect(await rejectionOf()).toContain("does not support its format");
  });
});

describe("saving", () => {
  test("leaves nothing behind when the cluster fails in the middle of it", async () => {
    const end = nlError("unreachable", "gone");

    expect(await save({ end })).toEqual({ ok: false, error: end });
    expect(readdirSync(root)).toEqual([]);
  });

  test("keeps the old file when what arrives is not what was announced", async () => {
    await save({});
    const before = readFileSync(path);
    const { bytes } = sample();

    const saved = await save({ bytes: bytes.subarray(0, bytes.length - 1), mayReplace: true });

    expect(saved).toMatchObject({ ok: false, error: { code: "refused" } });
    expect(readFileSync(path)).toEqual(before);
    expect(readdirSync(root)).toEqual(["monday.snap"]);
  });

  test("overwrites a file only when allowed to", async () => {
    writeFileSync(path, "mine");

    await expect(save({})).rejects.toMatchObject({ code: "EEXIST" });
    expect(readFileSync(path, "utf8")).toBe("mine");
    await save({ mayReplace: true });
    expect(await rejectionOf()).toBe("accepted");
    expect(readdirSync(root)).toEqual(["monday.snap"]);
  });

  test.skipIf(isMissing("strace"))("works on a file system without links, as shares have", () => {
    const nothing = { ...sample().snapshot, bytes: 0, sha256: digestOf(new Uint8Array()).sha256() };
    const rest = `chunks: (async function* () {})(), mayReplace: false, onProgress: () => {}`;
    const script = `
      const { writeSnapshotFile } = await import("${import.meta.dir}/snapshot-file.ts");
      await writeSnapshotFile("${path}", { snapshot: ${JSON.stringify(nothing)}, ${rest} });`;
    const noLinks = ["-e", "trace=link,linkat", "-e", "inject=link,linkat:error=EPERM"];
    const strace = ["strace", "-f", "-q", "-o", "/dev/null", ...noLinks];
    const run = () => Bun.spawnSync([...strace, process.execPath, "-e", script]);

    const first = run();
    const second = run();

    expect(first.stderr.toString()).toBe("");
    expect(readdirSync(root)).toEqual(["monday.snap"]);
    expect(statSync(path).size).toBeGreaterThan(0);
    expect(second.stderr.toString()).toContain("EEXIST");
  });
});
