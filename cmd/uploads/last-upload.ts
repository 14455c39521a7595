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

/** The file for the last upload of a directory with these credentials, or null if there is none. */
export function lastUploadPath(
  directory: string,
  { env, certificates }: ListOptions,
): string | null {
  const cache = env["XDG_CACHE_HOME"] || (env["HOME"] && join(env["HOME"], ".cache"));
  if (!cache) return null;
  const key = Bun.SHA256.hash([directory, ...certificates].join("\0"), "hex");
  const path = orNull(() => withoutLinks(resolve(cache, "nl", "uploads", key)));
  // Inside the directory, the file would change every upload.
  return path?.startsWith(join(directory, "/")) ? null : path;
}

export function readLastUpload(path: string): UploadIndex | null {
  const { hash, digests, lengths } = Object(orNull(() => JSON.parse(readFileSync(path, "utf8"))));
  const isIndex = typeof hash === "string" && isCounts(digests) && isCounts(lengths);
  const fits = isIndex && lengths.reduce((sum, length) => sum + length, 0) < 2 ** 32;
  return fits ? { hash, digests, lengths } : null;
}

const isCounts = (value: unknown): value is readonly number[] =>
  Array.isArray(value) && value.every((one) => Number.isSafeInteger(one) && one >= 0);

export function saveLastUpload(path: string, index: UploadIndex): void {
  const [directory, scratch] = [dirname(path), `${path}.${process.pid}`];
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    writeFileSync(scratch, JSON.stringify(index), { mode: 0o600 });
    renameSync(scratch, path);
    const files = readdirSync(directory)
      .map((name) => ({ name, usedAt: statSync(join(directory, name)).mtimeMs }))
      .sort((a, b) => b.usedAt - a.usedAt);
    for (const { name } of files.slice(DIRECTORIES_MAX)) rmSync(join(directory, name));
  } catch {
    // Without the file, the next upload sends everything.
  }
}
