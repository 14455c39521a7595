import { constants, fstatSync, openSync, read, readSync, write } from "node:fs";
import { promisify } from "node:util";
import { crc32c } from "../../lib/bytes/crc32c.ts";
import { type BlobId, blobHash, packBlob } from "../../model/blobs/blob-id.ts";
import { closing } from "../small-files/closing.ts";

/**
 * A bundle holds many small packs: a table of fixed length, then their bytes. An entry has the
 * SHA-256, the position, the size, and the CRC-32C of these, little-endian. Unused entries are zero.
 * Entries are independent, so damage costs only the blobs that it hits.
 */

export const ENTRIES_MAX = 1024;
const [POSITION_AT, SIZE_AT, CHECK_AT, ENTRY_BYTES] = [32, 36, 40, 44];
export const TABLE_BYTES = ENTRIES_MAX * ENTRY_BYTES;

export type BundleEntry = {
  readonly id: BlobId;
  /** Its number in the table. */
  readonly slot: number;
  readonly position: number;
  readonly sizeBytes: number;
};

const [readAt, writeAt] = [promisify(read), promisify(write)];

/** The entries whose checksum matches and whose bytes are in the file. Throws on a disk error. */
export function readTable(path: string): { entries: BundleEntry[]; fileBytes: number } {
  using file = closing(openSync(path, constants.O_RDONLY));
  const fileBytes = fstatSync(file.fd).size;
  const [table, again] = [Buffer.alloc(TABLE_BYTES), Buffer.alloc(TABLE_BYTES)];
  const lengths = [table, again].map((into) => readSync(file.fd, into, 0, TABLE_BYTES, 0));
  // What the table does not list will be deleted.
  if (Math.min(...lengths) < Math.min(fileBytes, TABLE_BYTES) || !table.equals(again))
    throw new Error("two reads of its table disagree");
  const entries: BundleEntry[] = [];
  for (let slot = 0; slot < ENTRIES_MAX; slot++) {
    const entry = decodeEntry(table.subarray(slot * ENTRY_BYTES, (slot + 1) * ENTRY_BYTES), slot);
    if (entry !== null && entry.position + entry.sizeBytes <= fileBytes) entries.push(entry);
  }
  return { entries, fileBytes };
}

/**
 * Returns fewer bytes only at the end of the file. Opens the file before it returns, so that the
 * read survives the file's deletion. For cached bytes, a blocking read is cheaper than a thread.
 */
export async function readBytes(
  path: string,
  { position, length, isCached }: { position: number; length: number; isCached: boolean },
): Promise<Buffer> {
  using file = closing(openSync(path, constants.O_RDONLY));
  const buffer = Buffer.allocUnsafe(length);
  const bytesRead = isCached
    ? readSync(file.fd, buffer, 0, length, position)
    : (await readAt(file.fd, buffer, 0, length, position)).bytesRead;
  // A read stops before a bad sector without reporting the error.
  if (bytesRead < length && position + bytesRead < fstatSync(file.fd).size)
    throw new Error("the read ended early");
  return buffer.subarray(0, bytesRead);
}

/** Adds consecutive entries durably. The data is synced first, so an entry never precedes it. */
export async function appendEntries(
  path: string,
  entries: readonly BundleEntry[],
  data: Buffer,
): Promise<void> {
  const [first] = entries;
  if (first === undefined) return;
  using file = closing(openSync(path, constants.O_WRONLY | constants.O_DSYNC));
  await writeAll(file.fd, data, first.position);
  await writeAll(file.fd, Buffer.concat(entries.map(encodeEntry)), first.slot * ENTRY_BYTES);
}

/** Overwrites entries and their data with zeros, which needs no free space on most file systems. */
export async function eraseEntries(path: string, entries: readonly BundleEntry[]): Promise<void> {
  using file = closing(openSync(path, constants.O_WRONLY));
  for (const { slot, position, sizeBytes } of entries) {
    await writeAll(file.fd, Buffer.alloc(ENTRY_BYTES), slot * ENTRY_BYTES);
    await writeAll(file.fd, Buffer.alloc(sizeBytes), position);
  }
}

async function writeAll(fd: number, bytes: Buffer, position: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    done += (await writeAt(fd, bytes, done, bytes.length - done, position + done)).bytesWritten;
  }
}

function encodeEntry({ id, position, sizeBytes }: BundleEntry): Buffer {
  const bytes = Buffer.alloc(ENTRY_BYTES);
  bytes.write(blobHash(id), "hex");
  bytes.writeUInt32LE(position, POSITION_AT);
  bytes.writeUInt32LE(sizeBytes, SIZE_AT);
  bytes.writeUInt32LE(crc32c(0, bytes.subarray(0, CHECK_AT)), CHECK_AT);
  return bytes;
}

function decodeEntry(bytes: Buffer, slot: number): BundleEntry | null {
  if (crc32c(0, bytes.subarray(0, CHECK_AT)) !== bytes.readUInt32LE(CHECK_AT)) return null;
  return {
    id: packBlob(bytes.toString("hex", 0, POSITION_AT)),
    slot,
    position: bytes.readUInt32LE(POSITION_AT),
    sizeBytes: bytes.readUInt32LE(SIZE_AT),
  };
}
