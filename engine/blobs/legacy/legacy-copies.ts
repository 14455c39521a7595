import { existsSync } from "node:fs";
import { type FileHandle, open, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { crc32c } from "../../lib/bytes/crc32c.ts";
import type { AttemptId } from "../../model/ids.ts";
import {
  type ArtifactChunk,
  type ArtifactRequest,
  isWithin,
} from "../../platform/artifact-reader.ts";
import type { OutputChunk } from "../../platform/output-reader.ts";
import { chunkFrom, type OutputRange } from "../formats/output-pack.ts";

/** Length of the head, length of the data, checksum of both. */
const FRAME_BYTES = 12;

/**
 * The copies that versions without the store made of other nodes' attempts: one file for each, with
 * the chunks of its output and then those of its artifacts. They are read and removed, never written.
 */
export class LegacyCopies {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  has(attemptId: AttemptId): boolean {
    return existsSync(join(this.#directory, attemptId));
  }

  async *output(attemptId: AttemptId, range: OutputRange): AsyncGenerator<OutputChunk> {
    const chunks = () => chunksIn<OutputChunk>(join(this.#directory, attemptId), "output");
    let from = range.offset;
    if (range.tailBytes > 0) {
      let totalBytes = 0;
      for await (const { offset, data } of chunks()) totalBytes = offset + data.length;
      from = Math.max(from, totalBytes - range.tailBytes);
    }
    for await (const chunk of chunks()) {
      if (chunk.complete || chunk.offset + chunk.data.length > from) yield chunkFrom(chunk, from);
    }
  }

  async *artifacts({ attemptId, path, list }: ArtifactRequest): AsyncGenerator<ArtifactChunk> {
    const file = join(this.#directory, attemptId);
    for await (const chunk of chunksIn<ArtifactChunk>(file, "artifact")) {
      if (!isWithin(chunk.path, path)) continue;
      if (!list) yield chunk;
      else if (chunk.offset === 0) yield { ...chunk, data: new Uint8Array() };
    }
  }

  /** Removes the other copies. Returns how many are left. */
  async retain(isWanted: (attemptId: AttemptId) => boolean): Promise<number> {
    const names = await readdir(this.#directory).catch(() => []);
    const unwanted = names.filter((name) => !isWanted(name as AttemptId));
    for (const name of unwanted) await rm(join(this.#directory, name), { force: true });
    return names.length - unwanted.length;
  }
}

async function* chunksIn<T>(path: string, kind: "output" | "artifact"): AsyncGenerator<T> {
  const file = await open(path, "r");
  try {
    for (let frame = await read(file, FRAME_BYTES); frame.length > 0;) {
      const head = await read(file, frame.readUInt32LE(0));
      const data = await read(file, frame.readUInt32LE(4));
      const checksum = crc32c(crc32c(0, head), data);
      if (checksum !== frame.readUInt32LE(8)) throw new Error("the copy is damaged");
      const { kind: found, ...chunk } = JSON.parse(head.toString());
      if (found === kind) yield { ...chunk, data };
      if (found === "too-large" && kind === "artifact") {
        throw new Error("they were too large to copy");
      }
      frame = await read(file, FRAME_BYTES);
    }
  } finally {
    await file.close();
  }
}

/** Empty at the end of the file. */
async function read(file: FileHandle, length: number): Promise<Buffer> {
  if (length === 0) return Buffer.alloc(0);
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, null);
  if (bytesRead > 0 && bytesRead < length) throw new Error("the copy is damaged");
  return buffer.subarray(0, bytesRead);
}
