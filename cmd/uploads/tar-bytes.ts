import { createReadStream, lstatSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import {
  paddingAfter,
  TAR_END_BYTES,
  type TarEntry,
  tarHeader,
} from "../../engine/lib/tar-header.ts";

const READ_BYTES = 256 * 1024;

export type TarSource = {
  readonly path: string;
  readonly names: readonly string[];
  /** A fixed time for every file; undefined keeps each file's own. */
  readonly modifiedMillis: number | undefined;
};

/**
 * Streams the files of a directory as a tar. The result is reproducible: files are in name order
 * and have no owners.
 */
export async function* tarBytes(directory: TarSource): AsyncGenerator<Uint8Array> {
  for (const name of directory.names) {
    const entry = tarEntry(directory, name);
    yield* tarHeader(entry);
    if (entry.link === "") yield* readContent(join(directory.path, name), entry.size);
  }
  yield Buffer.alloc(TAR_END_BYTES);
}

/** The size of the tar in bytes. */
export function tarLength(directory: TarSource): number {
  let bytes = TAR_END_BYTES;
  for (const name of directory.names) {
    const entry = tarEntry(directory, name);
    for (const part of tarHeader(entry)) bytes += part.length;
    bytes += entry.size + paddingAfter(entry.size);
  }
  return bytes;
}

function tarEntry(directory: TarSource, name: string): TarEntry {
  const path = join(directory.path, name);
  const stats = lstatSync(path);
  const link = stats.isSymbolicLink() ? readlinkSync(path) : "";
  return {
    name,
    link,
    size: stats.isFile() ? stats.size : 0,
    isExecutable: (stats.mode & 0o100) !== 0,
    modifiedMillis: directory.modifiedMillis ?? stats.mtimeMs,
  };
}

/** Yields exactly the size in the header: a file that changes breaks the hash, not the tar. */
async function* readContent(path: string, size: number): AsyncGenerator<Uint8Array> {
  let left = size;
  if (size > 0) {
    const options = { end: size - 1, highWaterMark: READ_BYTES };
    for await (const part of createReadStream(path, options) as AsyncIterable<Buffer>) {
      left -= part.length;
      yield part;
    }
  }
  yield Buffer.alloc(left + paddingAfter(size));
}
