import { type FileHandle, open, unlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nlFailure } from "../../cli/nl-failure.ts";
import type { OutputTarget } from "../../print/output-target.ts";
import { newId } from "../new-id.ts";

/** More than this is written to a temporary file. */
const MEMORY_BYTES_MAX = 8 * 1024 * 1024;

/** The standard output of an attempt, until it is known whether another attempt follows. */
export class HeldOutput {
  /** The file has what came before these. */
  #chunks: Uint8Array[] = [];
  #bytes = 0;
  #file: FileHandle | null = null;

  async add(bytes: Uint8Array): Promise<void> {
    this.#chunks.push(bytes);
    this.#bytes += bytes.length;
    if (this.#bytes <= MEMORY_BYTES_MAX) return;
    try {
      this.#file ??= await openUnnamed();
      await this.#file.appendFile(Buffer.concat(this.#chunks));
    } catch (error) {
      const message = `cannot hold back the job's output in ${tmpdir()}: ${String(error)}`;
      throw nlFailure("output_incomplete", message, "set TMPDIR to a directory with free space");
    }
    this.#chunks = [];
    this.#bytes = 0;
  }

  /** Writes all that it holds, and is empty afterwards. */
  async moveTo({ write }: OutputTarget): Promise<void> {
    await using file = this.#file;
    const chunks = this.#chunks.splice(0);
    this.#file = null;
    this.#bytes = 0;
    for await (const bytes of file?.createReadStream({ start: 0, autoClose: false }) ?? [])
      await write(bytes);
    for (const bytes of chunks) await write(bytes);
  }
}

/** Without a name, the file disappears however this process ends. */
async function openUnnamed(): Promise<FileHandle> {
  const path = join(tmpdir(), `nl-output-${newId()}`);
  const file = await open(path, "ax+", 0o600);
  await unlink(path);
  return file;
}
