import {
  closeSync,
  constants,
  lstatSync,
  openSync,
  readlinkSync,
  readSync,
  type Stats,
} from "node:fs";
import { join } from "node:path";
import {
  headerBytes,
  paddingAfter,
  TAR_END_BYTES,
  type TarEntry,
  tarHeader,
} from "../../engine/lib/files/tar-header.ts";
import { type NlFailure, nlFailure } from "../cli/nl-failure.ts";

export const PART_BYTES_MAX = 256 * 1024;
/** The time and the checksum of a header are a part of their own, because a checkout changes all. */
const TIME_START = 136;
const CHECKSUM_END = 156;

/** The unit in which two archives are compared. */
export type TarPart = {
  readonly path: string;
  readonly length: number;
  /** The result may be a view of `scratch`, which must have `PART_BYTES_MAX` bytes. */
  readonly read: (scratch?: Buffer) => Uint8Array;
};

type FileRange = { readonly path: string; readonly offset: number; readonly size: number };

export const changedFile = (path: string): NlFailure =>
  nlFailure(
    "invalid_argument",
    `${path} changed during the upload`,
    "try again, or list the file in .gitignore if the job does not need it",
  );

/** The entry of a file as it is now, with its own modification time. */
export function tarEntry(
  directory: string,
  name: string,
  stats: Stats = lstatSync(join(directory, name)),
): TarEntry {
  const link = stats.isSymbolicLink() ? readlinkSync(join(directory, name)) : "";
  return {
    name,
    link,
    size: stats.isFile() ? stats.size : 0,
    isExecutable: (stats.mode & 0o100) !== 0,
    modifiedMillis: stats.mtimeMs,
  };
}

/**
 * The files of a directory as a reproducible tar. A file is divided from its own start, so its
 * parts stay the same when it moves in the archive.
 */
export function* tarParts(directory: string, entries: Iterable<TarEntry>): Generator<TarPart> {
  const fixed = (bytes: Uint8Array) => ({
    path: directory,
    length: bytes.length,
    read: () => bytes,
  });
  for (const entry of entries) {
    const header = Buffer.concat([...tarHeader(entry)]);
    yield fixed(header.subarray(0, TIME_START));
    yield fixed(header.subarray(TIME_START, CHECKSUM_END));
    yield fixed(header.subarray(CHECKSUM_END));
    const path = join(directory, entry.name);
    for (let offset = 0; offset < entry.size; offset += PART_BYTES_MAX) {
      const size = Math.min(PART_BYTES_MAX, entry.size - offset);
      const length = size + paddingAfter(size);
      const read: TarPart["read"] = (scratch = Buffer.allocUnsafe(length)) =>
        readPadded(scratch.subarray(0, length), { path, offset, size });
      yield { path, length, read };
    }
  }
  yield fixed(Buffer.alloc(TAR_END_BYTES));
}

/** The total length of the parts, without a step for each. */
export const tarBytes = (entries: readonly TarEntry[]): number =>
  entries.reduce(
    (sum, entry) => sum + headerBytes(entry) + entry.size + paddingAfter(entry.size),
    TAR_END_BYTES,
  );

function readPadded(bytes: Buffer, { path, offset, size }: FileRange): Buffer {
  // A FIFO that has replaced the file must not block.
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    let filled = 0;
    for (let count = 1; count > 0 && filled < size; filled += count) {
      count = readSync(fd, bytes, filled, size - filled, offset + filled);
    }
    return bytes.fill(0, filled);
  } finally {
    closeSync(fd);
  }
}
