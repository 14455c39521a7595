import {
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, resolve } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { withoutLinks } from "../data-root/data-root.ts";
import type { ListOptions } from "./directory-files.ts";

/** The least recently uploaded directories are forgotten. */
const DIRECTORIES_MAX = 100;

/** The parts of an archive, in order. It is only a hint: the server verifies what it rebuilds. */
export type UploadIndex = {
  readonly hash: string;
  readonly digests: readonly number[];
  readonly lengths: readonly number[];
};

/** Fast rather than secure, because a collision only causes a full upload. */
export const partDigest = (bytes: Uint8Array): number =>
  Number(BigInt.asUintN(53, Bun.hash.xxHash3(bytes)));

/**
 * Where the last upload of a directory with these credentials is cached, or null if nowhere. That is
 * a file in `uploads` for one archive, and a directory in `archives` for a divided upload.
 */
export function cachePath(
  area: "uploads" | "archives",
  directory: string,
  { env, certificates }: ListOptions,
): string | null {
  const cache = env["XDG_CACHE_HOME"] || (env["HOME"] && join(env["HOME"], ".cache"));
  if (!cache) return null;
  const key = Bun.SHA256.hash([directory, ...certificates].join("\0"), "hex");
  const path = orNull(() => withoutLinks(resolve(cache, "nl", area, key)));
  // Inside the directory, the file would change every upload.
  return path?.startsWith(join(directory, "/")) ? null : path;
}

export function readLastUpload(path: string): UploadIndex | null {
  const { hash, digests, lengths } = readCacheFile(path);
  const isIndex = typeof hash === "string" && isCounts(digests) && isCounts(lengths);
  const fits = isIndex && lengths.reduce((sum, length) => sum + length, 0) < 2 ** 32;
  return fits ? { hash, digests, lengths } : null;
}

const isCounts = (value: unknown): value is readonly number[] =>
  Array.isArray(value) && value.every((one) => Number.isSafeInteger(one) && one >= 0);

/** A missing or damaged file has no fields. */
export const readCacheFile = (path: string): Readonly<Record<string, unknown>> =>
  Object(orNull(() => JSON.parse(readFileSync(path, "utf8"))));

export function saveCacheFile(path: string, value: object): void {
  const scratch = `${path}.${process.pid}`;
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(scratch, JSON.stringify(value), { mode: 0o600 });
    renameSync(scratch, path);
  } catch {
    // Without the file, the next upload reads or sends everything.
  }
}

/** Limits the entries next to `path`, which is a result of `cachePath`. */
export function pruneCache(path: string): void {
  const area = dirname(path);
  try {
    const entries = readdirSync(area)
      .map((name) => ({ name, usedAt: statSync(join(area, name)).mtimeMs }))
      .sort((a, b) => b.usedAt - a.usedAt);
    for (const { name } of entries.slice(DIRECTORIES_MAX)) {
      rmSync(join(area, name), { recursive: true });
    }
  } catch {
    // Another command is pruning, or the cache is read-only.
  }
}
