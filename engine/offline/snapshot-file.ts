import { type FileHandle, link, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { err, ok, type Result } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import {
  CRC_DIGITS,
  crcText,
  encodeSnapshotHead,
  SNAPSHOT_FILE,
  SNAPSHOT_MAGIC,
} from "../model/wire/snapshot-head.ts";
import type { SnapshotMeta } from "../raft/types.ts";
import type { ClusterState } from "../state/create-state.ts";
import { SECRET } from "../state/secrets/secret.ts";
import { StateLoader } from "../state/snapshot/state-loader.ts";
import { Digest, findMismatch, writeAll } from "../storage/snapshots/snapshot-bytes.ts";

/** `engine/model/wire/snapshot-head.ts` has the format. */
const JSON_FROM = SNAPSHOT_MAGIC.length + CRC_DIGITS + 1;
const HEAD_BYTES_MAX = 64 * 1024;
const CHUNK_BYTES = 256 * 1024;
const FILE_MODE = 0o600;
const NEWLINE = 0x0a;

export type SavedSnapshot = {
  readonly snapshot: SnapshotMeta;
  readonly state: ClusterState;
  /** Names of the encrypted secrets in the snapshot. */
  readonly secrets: readonly string[];
};

/**
 * Reads and verifies the whole file. Throws file system errors; damage is returned as a message.
 */
export async function readSnapshotFile(path: string): Promise<Result<SavedSnapshot, NlError>> {
  const file = await open(path, "r");
  try {
    const head = await readHead(file);
    if (!head.ok) return err(rejection(path, head.error));
    const state = await readState(file, head.value);
    if (!state.ok) return err(rejection(path, state.error));
    const secrets = [...state.value.records(SECRET).keys()];
    return ok({ snapshot: head.value.snapshot, state: state.value, secrets });
  } finally {
    await file.close();
  }
}

/**
 * Writes a snapshot as its chunks arrive. The file appears, replacing any previous one, only once
 * it is complete, verified and durable. Throws file system errors.
 */
export async function writeSnapshotFile(
  path: string,
  options: {
    readonly snapshot: SnapshotMeta;
    readonly chunks: AsyncIterable<Result<Uint8Array, NlError>>;
    readonly mayReplace: boolean;
    readonly onProgress: (bytes: number) => void;
  },
): Promise<Result<void, NlError>> {
  const unfinished = `${path}.unfinished-${process.pid}`;
  await rm(unfinished, { force: true });
  try {
    const written = await writeUnfinished(unfinished, options);
    if (!written.ok) return written;
    if (options.mayReplace) await rename(unfinished, path);
    else await appear(unfinished, path);
    await syncDirectory(dirname(path));
    return written;
  } finally {
    await rm(unfinished, { force: true });
  }
}

/** Hard links are unsupported on FAT and on many network shares. */
const HAS_NO_LINKS = ["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"];

/** Unlike a rename, a link never overwrites a file that appeared meanwhile. */
async function appear(unfinished: string, path: string): Promise<void> {
  try {
    await link(unfinished, path);
  } catch (error) {
    if (!HAS_NO_LINKS.includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    // Without hard links, claim the name with an empty file first.
    await (await open(path, "wx", FILE_MODE)).close();
    await rename(unfinished, path);
  }
}

type Head = { readonly snapshot: SnapshotMeta; readonly bytes: number };

const NOT_OURS = "it is not an nl snapshot";
const OTHER_FORMAT = "this version of nl does not support its format: upgrade nl";
const DAMAGED_HEAD = "it is damaged: its header is corrupt";

async function readHead(file: FileHandle): Promise<Result<Head, string>> {
  const start = new Uint8Array(HEAD_BYTES_MAX);
  const { bytesRead } = await file.read(start, 0, HEAD_BYTES_MAX, 0);
  const text = new TextDecoder().decode(start.subarray(0, SNAPSHOT_MAGIC.length));
  if (bytesRead === 0) return err("it is empty");
  if (text !== SNAPSHOT_MAGIC) return err(text.startsWith(SNAPSHOT_FILE) ? OTHER_FORMAT : NOT_OURS);
  const end = start.subarray(0, bytesRead).indexOf(NEWLINE);
  if (end < JSON_FROM) return err(DAMAGED_HEAD);
  const crc = new TextDecoder().decode(start.subarray(SNAPSHOT_MAGIC.length, JSON_FROM));
  const json = start.subarray(JSON_FROM, end);
  if (crc !== `${crcText(json)} `) return err(DAMAGED_HEAD);
  // The checksum proves that `encodeSnapshotHead` wrote it.
  const snapshot = JSON.parse(new TextDecoder().decode(json)) as SnapshotMeta;
  return ok({ snapshot, bytes: end + 1 });
}

async function readState(file: FileHandle, head: Head): Promise<Result<ClusterState, string>> {
  const { snapshot } = head;
  const digest = new Digest();
  const loader = new StateLoader();
  const chunk = new Uint8Array(CHUNK_BYTES);
  for (;;) {
    const { bytesRead } = await file.read(chunk, 0, CHUNK_BYTES, head.bytes + digest.bytes);
    if (bytesRead === 0) break;
    digest.update(chunk.subarray(0, bytesRead));
    loader.feed(chunk.subarray(0, bytesRead));
    const worked = loader.work(Number.POSITIVE_INFINITY);
    if (!worked.ok) return worked;
  }
  const mismatch = findMismatch(snapshot, digest);
  if (mismatch !== null) return err(mismatch.detail);
  const state = loader.loaded();
  if (!state.ok || state.value.appliedIndex === snapshot.index) return state;
  return err(`it holds the state at ${state.value.appliedIndex}, not at ${snapshot.index}`);
}

async function writeUnfinished(
  path: string,
  options: Parameters<typeof writeSnapshotFile>[1],
): Promise<Result<void, NlError>> {
  const head = encodeSnapshotHead(options.snapshot);
  const digest = new Digest();
  const file = await open(path, "wx", FILE_MODE);
  try {
    await writeAll(file, head, 0);
    for await (const chunk of options.chunks) {
      if (!chunk.ok) return chunk;
      await writeAll(file, chunk.value, head.length + digest.bytes);
      digest.update(chunk.value);
      options.onProgress(digest.bytes);
    }
    const mismatch = findMismatch(options.snapshot, digest);
    if (mismatch !== null) return err(nlError("refused", mismatch.detail, "save it again"));
    await file.sync();
    return ok(undefined);
  } finally {
    await file.close();
  }
}

async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, "r");
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

const rejection = (path: string, why: string): NlError =>
  nlError(
    "refused",
    `${path}: ${why}`,
    "use another copy, or save a new snapshot: nl snapshot save",
  );
