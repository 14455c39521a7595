import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import type { TarEntry } from "../../engine/lib/files/tar-header.ts";
import type { ReadObserver } from "./large-upload.ts";
import { partDigest, type UploadIndex } from "./last-upload.ts";
import { changedFile, PART_BYTES_MAX, type TarPart, tarEntry, tarParts } from "./tar-parts.ts";

/** Files are read synchronously, and signals and connections must not wait for all of them. */
const PARTS_PER_TURN = 128;

export type HashedArchive = {
  readonly hash: string;
  readonly totalBytes: number;
  readonly parts: () => Iterable<TarPart>;
  readonly index: UploadIndex;
};

export type HashOptions = {
  readonly observer?: ReadObserver | undefined;
  /** A fixed modification time for every file of a directory. */
  readonly modifiedMillis?: number;
};

/** Reads files of a directory as one archive. */
export async function hashArchive(
  directory: string,
  files: readonly { readonly name: string }[],
  { observer, modifiedMillis }: HashOptions,
): Promise<HashedArchive> {
  const entries: TarEntry[] = [];
  // Each file is examined just before and after it is read. No later check would notice a cut or
  // mixed file, because the parts that the server has are not read again.
  function* stableEntries(): Generator<TarEntry> {
    for (const { name } of files) {
      const own = tarEntry(directory, name);
      const entry = { ...own, modifiedMillis: modifiedMillis ?? own.modifiedMillis };
      entries.push(entry);
      yield entry;
      if (!Bun.deepEquals(own, tarEntry(directory, name))) throw changedFile(join(directory, name));
    }
  }
  const hasher = new Bun.CryptoHasher("sha256");
  const digests: number[] = [];
  const lengths: number[] = [];
  // New memory for each part would add a quarter to the time of this pass.
  const scratch = Buffer.allocUnsafe(PART_BYTES_MAX);
  for (const part of tarParts(directory, stableEntries())) {
    const bytes = part.read(scratch);
    observer?.onRead(bytes.length);
    hasher.update(bytes);
    digests.push(partDigest(bytes));
    lengths.push(bytes.length);
    if (digests.length % PARTS_PER_TURN === 0) await setImmediate();
  }
  const hash = hasher.digest("hex");
  return {
    hash,
    totalBytes: lengths.reduce((sum, length) => sum + length),
    parts: () => tarParts(directory, entries),
    index: { hash, digests, lengths },
  };
}
