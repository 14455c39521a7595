import { createGunzip, type Gunzip } from "node:zlib";
import { GZIP_MAGIC_BYTES, isGzip } from "../../lib/files/tar-header.ts";

const CHUNK_BYTES = 1024 * 1024;

/**
 * Counts the bytes of an archive as it is unpacked: those of the tar file inside, if it is
 * compressed. The size that gzip records is not used, because the sender can forge it.
 */
export class UnpackedSize {
  readonly #limitBytes: number;
  /** Null once it shows whether the archive is compressed. */
  #start: Uint8Array | null = new Uint8Array();
  #gunzip: Gunzip | null = null;
  #storedBytes = 0;
  #inflatedBytes = 0;

  /** Decompression stops soon after `limitBytes`. */
  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** Never less than the stored size. Invalid data stops the count; its job reports the error. */
  get bytes(): number {
    return Math.max(this.#storedBytes, this.#inflatedBytes);
  }

  get exceedsLimit(): boolean {
    return this.#inflatedBytes > this.#limitBytes;
  }

  async add(chunk: Uint8Array): Promise<void> {
    this.#storedBytes += chunk.length;
    let data = chunk;
    if (this.#start !== null) {
      if (this.#start.length > 0) data = Buffer.concat([this.#start, chunk]);
      this.#start = data.length < GZIP_MAGIC_BYTES ? data : null;
      if (isGzip(data)) this.#gunzip = this.#countingGunzip();
    }
    const gunzip = this.#gunzip;
    if (gunzip === null || gunzip.destroyed) return;
    const { promise, resolve } = Promise.withResolvers<unknown>();
    gunzip.once("close", resolve).write(data, resolve);
    await promise;
    gunzip.off("close", resolve);
  }

  /** Call it after the last chunk. */
  async end(): Promise<void> {
    const gunzip = this.#gunzip;
    if (gunzip === null || gunzip.destroyed) return;
    await new Promise((resolve) => gunzip.once("close", resolve).end());
  }

  #countingGunzip(): Gunzip {
    const gunzip = createGunzip({ chunkSize: CHUNK_BYTES });
    gunzip.on("error", () => undefined);
    return gunzip.on("data", ({ length }: Buffer) => {
      this.#inflatedBytes += length;
      if (this.exceedsLimit) gunzip.destroy();
    });
  }
}

/** The unpacked size of a stored archive, or some size above the limit. Throws if it is missing. */
export async function unpackedFileBytes(path: string, limitBytes: number): Promise<number> {
  const file = Bun.file(path);
  if (!isGzip(await file.slice(0, GZIP_MAGIC_BYTES).bytes())) return file.size;
  const size = new UnpackedSize(limitBytes);
  for await (const chunk of file.stream()) {
    await size.add(chunk);
    if (size.exceedsLimit) break;
  }
  await size.end();
  return size.bytes;
}
