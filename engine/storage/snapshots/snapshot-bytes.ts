import { createHash } from "node:crypto";
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { ignoreMissing } from "../../lib/files/missing-file.ts";
import type { StorageError } from "../../platform/log-store.ts";
import type { SnapshotMeta } from "../../raft/types.ts";
import { DIRECTORY_MODE, FILE_MODE, syncPath } from "../node-files.ts";
import { closing } from "../small-files/closing.ts";
import { StorageException } from "../storage-exception.ts";

/** Bytes hashed, read or written at a time: well under a millisecond on the event loop. */
const CHUNK_BYTES = 256 * 1024;

/** Computes the length and SHA-256 of bytes that arrive in chunks. */
export class Digest {
  readonly #hash = createHash("sha256");
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  update(chunk: Uint8Array): void {
    this.#hash.update(chunk);
    this.#bytes += chunk.length;
  }

  /** The digest of the bytes so far; more may follow. */
  sha256(): string {
    return this.#hash.copy().digest("hex");
  }
}

/** Hashes a file, treating a missing one as empty. Never blocks the event loop for long. */
export async function digestFile(path: string): Promise<Digest> {
  const digest = new Digest();
  await using file = await open(path, "r").catch(ignoreMissing);
  if (file === null) return digest;
  const chunk = new Uint8Array(CHUNK_BYTES);
  for (;;) {
    const { bytesRead } = await file.read(chunk, 0, CHUNK_BYTES, digest.bytes);
    if (bytesRead === 0) return digest;
    digest.update(chunk.subarray(0, bytesRead));
  }
}

/** The synchronous version, for a thread that may block. */
export function digestFileNow(path: string): Digest {
  const digest = new Digest();
  if (!existsSync(path)) return digest;
  using file = closing(openSync(path, "r"));
  const chunk = new Uint8Array(CHUNK_BYTES);
  for (;;) {
    const length = readSync(file.fd, chunk, 0, CHUNK_BYTES, digest.bytes);
    if (length === 0) return digest;
    digest.update(chunk.subarray(0, length));
  }
}

/** At most `maxBytes` from `offset` on; fewer only at the end. */
export async function readChunk(
  path: string,
  offset: number,
  maxBytes: number,
): Promise<Uint8Array> {
  await using file = await open(path, "r");
  const chunk = new Uint8Array(maxBytes);
  let length = 0;
  while (length < maxBytes) {
    const { bytesRead } = await file.read(chunk, length, maxBytes - length, offset + length);
    if (bytesRead === 0) break;
    length += bytesRead;
  }
  return chunk.subarray(0, length);
}

/** Null when the bytes match `snapshot`; otherwise a description of the mismatch. */
export function findMismatch(
  snapshot: SnapshotMeta,
  digest: Pick<Digest, "bytes" | "sha256">,
): StorageError | null {
  const what = `snapshot ${snapshot.id}`;
  if (digest.bytes === 0 && snapshot.bytes > 0) {
    return { kind: "corrupt", detail: `${what} is missing` };
  }
  if (digest.bytes !== snapshot.bytes) {
    const detail = `${what} has ${digest.bytes} bytes instead of ${snapshot.bytes}: it is damaged`;
    return { kind: "corrupt", detail };
  }
  if (digest.sha256() !== snapshot.sha256) {
    return { kind: "corrupt", detail: `${what} is damaged: its SHA-256 does not match` };
  }
  return null;
}

export function digestOf(bytes: Uint8Array): Digest {
  const digest = new Digest();
  digest.update(bytes);
  return digest;
}

/** Durable on return: temporary file, fsync, rename, directory fsync. Throws I/O errors. */
export function writeSnapshotFile(directory: string, id: string, bytes: Uint8Array): void {
  mkdirSync(directory, { recursive: true, mode: DIRECTORY_MODE });
  const { whole, unfinished } = snapshotPaths(directory, id);
  rmSync(unfinished, { force: true });
  const fd = openSync(unfinished, "wx", FILE_MODE);
  try {
    writeFileSync(fd, bytes);
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
  renameSync(unfinished, whole);
  syncPath(directory);
}

/**
 * Removes what a crash left behind: unfinished files, and complete ones that the log does not refer
 * to. An interrupted transfer is kept, because it may resume.
 */
export function removeUnnamedSnapshots(directory: string, named: string): void {
  if (!existsSync(directory)) return;
  for (const name of readdirSync(directory)) {
    if (name === named || name.endsWith(PARTIAL)) continue;
    rmSync(join(directory, name), { force: true, recursive: true });
  }
}

/** Suffixes of a snapshot that is being created locally, and of one that is being received. */
const UNFINISHED = ".tmp";
export const PARTIAL = ".part";

/**
 * IDs also come from peers, so reject any that could escape the directory, be hidden or collide.
 */
const SAFE_ID = /^[A-Za-z0-9_-][A-Za-z0-9._-]{0,127}$/;

type SnapshotPaths = {
  readonly whole: string;
  readonly unfinished: string;
  readonly partial: string;
};

export const isPlainId = (id: string): boolean => SAFE_ID.test(id) && idOfFile(id) === id;

/** Throws a fault when the id is not a plain file name. */
export function snapshotPaths(directory: string, id: string): SnapshotPaths {
  if (!isPlainId(id)) {
    throw new StorageException("foreign", "a snapshot's id must be a plain file name");
  }
  const whole = join(directory, id);
  return { whole, unfinished: `${whole}${UNFINISHED}`, partial: `${whole}${PARTIAL}` };
}

/** The snapshot that a file in the directory belongs to. */
export function idOfFile(name: string): string {
  const suffix = [UNFINISHED, PARTIAL].find((ending) => name.endsWith(ending)) ?? "";
  return name.slice(0, name.length - suffix.length);
}
