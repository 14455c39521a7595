import { existsSync } from "node:fs";
import { type FileHandle, mkdir, open, readdir, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { crc32c } from "../../lib/crc32c.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { ArtifactChunk } from "../../platform/artifact-reader.ts";
import type { AttemptCopy, CopyStore } from "../../platform/copy-store.ts";
import type { OutputChunk } from "../../platform/output-reader.ts";

/** Of all copies on this machine, oldest first out; what ran here has a room of its own. */
export const COPIES_BYTES_MAX = 2 * 1024 ** 3;
/** Length of the head, length of the data, checksum of both. */
const FRAME_BYTES = 12;
const PART = ".part";

type Chunk = { readonly data: Uint8Array };

/** One file for each attempt: chunks of its output, then those of its artifacts. */
export class CopyFiles implements CopyStore {
  readonly #directory: string;
  readonly #roomBytes: number;
  /** Sizes by attempt, oldest first. */
  #known: Promise<Map<AttemptId, number>> | null = null;

  constructor(directory: string, roomBytes = COPIES_BYTES_MAX) {
    this.#directory = directory;
    this.#roomBytes = roomBytes;
  }

  async keep(attemptId: AttemptId, { output, artifacts }: AttemptCopy): Promise<void> {
    const known = await this.#files();
    const path = this.#path(attemptId);
    const file = await open(`${path}${PART}`, "w", 0o600);
    let bytes = 0;
    try {
      for await (const chunk of output()) bytes += await append(file, "output", chunk);
      if (artifacts === null) bytes += await append(file, "too-large", { data: new Uint8Array() });
      else for await (const chunk of artifacts()) bytes += await append(file, "artifact", chunk);
      await file.close();
      await rename(`${path}${PART}`, path);
    } catch (error) {
      await file.close().catch(() => undefined);
      await rm(`${path}${PART}`, { force: true });
      throw error;
    }
    known.set(attemptId, bytes);
    await this.#makeRoom(known);
  }

  async find(attemptId: AttemptId): Promise<AttemptCopy | null> {
    const path = this.#path(attemptId);
    if (!existsSync(path)) return null;
    return {
      output: () => chunksIn<OutputChunk>(path, "output"),
      artifacts: () => chunksIn<ArtifactChunk>(path, "artifact"),
    };
  }

  async remove(attemptId: AttemptId): Promise<void> {
    if ((await this.#files()).delete(attemptId)) await rm(this.#path(attemptId), { force: true });
  }

  async list(): Promise<readonly AttemptId[]> {
    return [...(await this.#files()).keys()];
  }

  async #makeRoom(known: Map<AttemptId, number>): Promise<void> {
    let bytes = 0;
    for (const size of known.values()) bytes += size;
    for (const [attemptId, size] of known) {
      if (bytes <= this.#roomBytes) return;
      await this.remove(attemptId);
      bytes -= size;
    }
  }

  #files(): Promise<Map<AttemptId, number>> {
    this.#known ??= this.#look();
    return this.#known;
  }

  async #look(): Promise<Map<AttemptId, number>> {
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    const found: { readonly name: string; readonly size: number; readonly at: number }[] = [];
    for (const name of await readdir(this.#directory)) {
      const path = join(this.#directory, name);
      // Of a process before this one.
      if (name.endsWith(PART)) await rm(path, { force: true });
      else found.push({ name, ...(await sizeOf(path)) });
    }
    found.sort((one, other) => one.at - other.at);
    return new Map(found.map(({ name, size }) => [name as AttemptId, size]));
  }

  #path(attemptId: AttemptId): string {
    return join(this.#directory, attemptId);
  }
}

async function sizeOf(path: string): Promise<{ readonly size: number; readonly at: number }> {
  const { size, mtimeMs } = await stat(path);
  return { size, at: mtimeMs };
}

type Kind = "output" | "artifact" | "too-large";

async function append(file: FileHandle, kind: Kind, chunk: Chunk): Promise<number> {
  const { data, ...rest } = chunk;
  const head = Buffer.from(JSON.stringify({ kind, ...rest }));
  const frame = Buffer.alloc(FRAME_BYTES);
  frame.writeUInt32LE(head.length, 0);
  frame.writeUInt32LE(data.length, 4);
  frame.writeUInt32LE(checksumOf(head, data), 8);
  await file.appendFile(Buffer.concat([frame, head, data]));
  return FRAME_BYTES + head.length + data.length;
}

async function* chunksIn<T extends Chunk>(path: string, kind: Kind): AsyncGenerator<T> {
  const file = await open(path, "r");
  try {
    for (let frame = await read(file, FRAME_BYTES); frame.length > 0; ) {
      const head = await read(file, frame.readUInt32LE(0));
      const data = await read(file, frame.readUInt32LE(4));
      if (checksumOf(head, data) !== frame.readUInt32LE(8)) throw new Error("the copy is damaged");
      const { kind: found, ...chunk } = JSON.parse(head.toString());
      if (found === kind) yield { ...chunk, data };
      if (found === "too-large" && kind === "artifact")
        throw new Error("they were too large to copy");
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

const checksumOf = (head: Uint8Array, data: Uint8Array): number => crc32c(crc32c(0, head), data);
