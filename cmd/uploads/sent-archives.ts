import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { pruneCache, readLastUpload, saveCacheFile, type UploadIndex } from "./last-upload.ts";
import type { DividedDirectory } from "./pack-directory.ts";

/** The archives that were last sent for a directory. A new one is a patch of one that it replaces. */
export class SentArchives {
  readonly #cache: string | null;
  readonly #hashes: Set<string>;
  /** The index files of the archives that the directory no longer has. */
  readonly #replaced: readonly string[];
  #basesByDigest: ReadonlyMap<number, UploadIndex> | null = null;

  constructor({ archives, cacheDirectory: cache, lastUploadPath }: DividedDirectory) {
    const names = cache === null ? [] : (orNull(() => readdirSync(cache)) ?? []);
    this.#cache = cache;
    this.#hashes = new Set(names.filter((name) => /^[0-9a-f]{64}$/.test(name)));
    const replaced = this.#hashes.difference(new Set(archives.map(({ hash }) => hash)));
    this.#replaced = [
      // The directory may have been one archive until now.
      ...(lastUploadPath === null ? [] : [lastUploadPath]),
      ...(cache === null ? [] : [...replaced].map((hash) => join(cache, hash))),
    ];
  }

  has(hash: string): boolean {
    return this.#hashes.has(hash);
  }

  /** The replaced archive that has the most bytes of this one. */
  baseFor({ digests, lengths }: UploadIndex): UploadIndex | null {
    this.#basesByDigest ??= new Map(
      this.#replaced
        .flatMap((path) => readLastUpload(path) ?? [])
        .flatMap((base) => base.digests.map((digest) => [digest, base] as const)),
    );
    const shared = new Map<UploadIndex, number>();
    for (const [at, digest] of digests.entries()) {
      const base = this.#basesByDigest.get(digest);
      if (base !== undefined) shared.set(base, (shared.get(base) ?? 0) + (lengths[at] ?? 0));
    }
    return [...shared].sort(([, a], [, b]) => b - a)[0]?.[0] ?? null;
  }

  add(index: UploadIndex): void {
    if (this.#cache !== null && !this.has(index.hash))
      saveCacheFile(join(this.#cache, index.hash), index);
    this.#hashes.add(index.hash);
  }

  forgetReplaced(): void {
    for (const path of this.#replaced) orNull(() => rmSync(path));
    if (this.#cache !== null) pruneCache(this.#cache);
  }
}
