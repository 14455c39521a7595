import { err, ok, type Result } from "../lib/result.ts";
import { failWith, type NlError, nlError } from "../model/error-code.ts";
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
import { Digest, findMismatch } from "../storage/snapshots/snapshot-bytes.ts";
import { ChunkReader, fileChunks } from "./chunk-reader.ts";
import { writeWholeFile } from "./whole-file.ts";

/** `engine/model/wire/snapshot-head.ts` has the format. */
const JSON_FROM = SNAPSHOT_MAGIC.length + CRC_DIGITS + 1;
const HEAD_BYTES_MAX = 64 * 1024;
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
  const read = await readSnapshot(fileChunks(path));
  return read.ok ? read : err(unusableFile(path, read.error));
}

/** Reads and verifies the bytes of a snapshot file. The error describes the damage. */
export async function readSnapshot(
  chunks: AsyncIterable<Uint8Array>,
): Promise<Result<SavedSnapshot, string>> {
  const loader = new StateLoader();
  const verified = await verifySnapshot(chunks, (chunk) => {
    loader.feed(chunk);
    return loader.work(Number.POSITIVE_INFINITY);
  });
  if (!verified.ok) return verified;
  const loaded = loader.loaded();
  if (!loaded.ok) return loaded;
  const [snapshot, state] = [verified.value, loaded.value];
  if (state.appliedIndex !== snapshot.index) {
    return err(`it holds the state at ${state.appliedIndex}, not at ${snapshot.index}`);
  }
  return ok({ snapshot, state, secrets: [...state.records(SECRET).keys()] });
}

/** Checks the header, size and hash, without keeping the state in memory. */
export async function verifySnapshot(
  chunks: AsyncIterable<Uint8Array>,
  onChunk: (chunk: Uint8Array) => Result<unknown, string> = ok,
): Promise<Result<SnapshotMeta, string>> {
  const reader = new ChunkReader(chunks);
  const head = parseHead(await reader.peek(HEAD_BYTES_MAX));
  if (!head.ok) return head;
  const { snapshot, bytes } = head.value;
  await reader.read(bytes);
  const digest = new Digest();
  for await (const chunk of reader.stream(Number.POSITIVE_INFINITY)) {
    digest.update(chunk);
    const taken = onChunk(chunk);
    if (!taken.ok) return taken;
  }
  const mismatch = findMismatch(snapshot, digest);
  return mismatch === null ? ok(snapshot) : err(mismatch.detail);
}

/**
 * Writes a snapshot as its chunks arrive. The file appears, replacing any previous one, only once
 * it is complete, verified and durable. Throws file system errors.
 */
export function writeSnapshotFile(
  path: string,
  options: {
    readonly snapshot: SnapshotMeta;
    readonly chunks: AsyncIterable<Result<Uint8Array, NlError>>;
    readonly mayReplace: boolean;
    readonly onProgress: (bytes: number) => void;
  },
): Promise<Result<void, NlError>> {
  return writeWholeFile(path, options, async (append) => {
    const digest = new Digest();
    await append(encodeSnapshotHead(options.snapshot));
    for await (const chunk of options.chunks) {
      if (!chunk.ok) return chunk;
      await append(chunk.value);
      digest.update(chunk.value);
      options.onProgress(digest.bytes);
    }
    const mismatch = findMismatch(options.snapshot, digest);
    if (mismatch !== null) return failWith("refused", mismatch.detail, "save it again");
    return ok(undefined);
  });
}

type Head = { readonly snapshot: SnapshotMeta; readonly bytes: number };

const NOT_OURS = "it is not an nl snapshot";
const OTHER_FORMAT = "this version of nl does not support its format: upgrade nl";
const DAMAGED_HEAD = "it is damaged: its header is corrupt";

function parseHead(start: Uint8Array): Result<Head, string> {
  const text = new TextDecoder().decode(start.subarray(0, SNAPSHOT_MAGIC.length));
  if (start.length === 0) return err("it is empty");
  if (text !== SNAPSHOT_MAGIC) return err(text.startsWith(SNAPSHOT_FILE) ? OTHER_FORMAT : NOT_OURS);
  const end = start.indexOf(NEWLINE);
  if (end < JSON_FROM) return err(DAMAGED_HEAD);
  const crc = new TextDecoder().decode(start.subarray(SNAPSHOT_MAGIC.length, JSON_FROM));
  const json = start.subarray(JSON_FROM, end);
  if (crc !== `${crcText(json)} `) return err(DAMAGED_HEAD);
  // The checksum proves that `encodeSnapshotHead` wrote it.
  const snapshot = JSON.parse(new TextDecoder().decode(json)) as SnapshotMeta;
  return ok({ snapshot, bytes: end + 1 });
}

export const unusableFile = (path: string, why: string): NlError =>
  nlError(
    "refused",
    `${path}: ${why}`,
    "use another copy, or save a new snapshot: nl snapshot save",
  );
