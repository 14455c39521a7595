import { closeSync, openSync, readSync } from "node:fs";
import { constants, type FileHandle, open } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { BLOCK_BYTES, PackReader } from "../../blobs/formats/pack.ts";
import { ignoreMissing, unlessMissing } from "../../lib/files/missing-file.ts";
import { BadCopyError } from "../../model/blobs/bad-copy-error.ts";
import { ARTIFACTS_PACK, type IndexedFile } from "./artifact-index.ts";

/** Small files are handled on this thread, so many of them would block the event loop. */
export const FILES_PER_TURN = 128;

/** Handing a call for such a file to another thread would cost several times as much as the call. */
export const fitsOneBlock = ({ sizeBytes }: Pick<IndexedFile, "sizeBytes">): boolean =>
  sizeBytes <= BLOCK_BYTES;

/**
 * Reads the artifacts of one output directory before, while and after `packArtifacts` moves them:
 * whatever is missing at the end of a file is in the pack.
 */
export class ArtifactContents implements AsyncDisposable {
  readonly #directory: string;
  #handle: FileHandle | null;
  #pack: PackReader | null = null;
  #smallReads = 0;
  /** The file of the last small read, which the next one often shares. `fd` is null if it is missing. */
  #small: { readonly file: string; readonly fd: number | null } | null = null;

  private constructor(directory: string, handle: FileHandle | null) {
    this.#directory = directory;
    this.#handle = handle;
  }

  /** Opens the pack in advance, so that a slow reader can finish after the task is removed. */
  static async open(directory: string): Promise<ArtifactContents> {
    const opening = open(join(directory, ARTIFACTS_PACK), constants.O_CREAT, 0o600);
    return new ArtifactContents(directory, await opening.catch(() => null));
  }

  /** Throws if the bytes are in neither the file nor the pack. */
  async read(artifact: IndexedFile, offset: number, length: number): Promise<Buffer> {
    if (fitsOneBlock(artifact) && ++this.#smallReads % FILES_PER_TURN === 0) await setImmediate();
    const left = fitsOneBlock(artifact)
      ? this.#readSmall(artifact, offset, length)
      : await readLeft(join(this.#directory, artifact.file), offset, length);
    if (left.length === length) return left;
    try {
      const pack = await this.#openPack();
      const moved = await pack.read(artifact.position + offset + left.length, length - left.length);
      return Buffer.concat([left, moved]);
    } catch (error) {
      // An error of the system shows nothing about the file.
      const { code = "ENOENT" } = error as NodeJS.ErrnoException;
      throw code === "ENOENT" ? new BadCopyError(`${artifact.path} is truncated`) : error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closeSmall();
    await this.#handle?.close();
  }

  /** Such a file is removed, and never truncated, so no read races with a truncation. */
  #readSmall({ file, sharedAt = 0 }: IndexedFile, offset: number, length: number): Buffer {
    if (this.#small?.file !== file) {
      this.#closeSmall();
      this.#small = { file, fd: unlessMissing(() => openSync(join(this.#directory, file), "r")) };
    }
    const [{ fd }, bytes] = [this.#small, Buffer.allocUnsafe(length)];
    return bytes.subarray(0, fd === null ? 0 : readSync(fd, bytes, 0, length, sharedAt + offset));
  }

  #closeSmall(): void {
    const fd = this.#small?.fd ?? null;
    this.#small = null;
    if (fd !== null) closeSync(fd);
  }

  /** The pack has its final size before any file is shortened. */
  async #openPack(): Promise<PackReader> {
    this.#handle ??= await open(join(this.#directory, ARTIFACTS_PACK), "r");
    this.#pack ??= await packReader(this.#handle);
    return this.#pack;
  }
}

async function packReader(handle: FileHandle): Promise<PackReader> {
  return new PackReader({
    sizeBytes: (await handle.stat()).size,
    async read(offset, length, isIntact) {
      const bytes = await readAt(handle, offset, length);
      if (!isIntact(bytes)) throw new Error("the pack is damaged");
      return bytes;
    },
  });
}

export async function readAt(handle: FileHandle, offset: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, offset);
  return buffer.subarray(0, bytesRead);
}

/** The part of the range that is still in the file. */
async function readLeft(path: string, offset: number, length: number): Promise<Buffer> {
  await using handle = await open(path, "r").catch(ignoreMissing);
  if (handle === null) return Buffer.alloc(0);
  const bytes = await readAt(handle, offset, length);
  // A read that races with a truncation may return zeros for the part that is cut off.
  const { size } = await handle.stat();
  return bytes.subarray(0, Math.max(0, size - offset));
}
