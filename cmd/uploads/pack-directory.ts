import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import type { TarEntry } from "../../engine/lib/files/tar-header.ts";
import { listHash } from "../../engine/security/list-hash.ts";
import { directoryFiles, type ListedFile, type ListOptions } from "./directory-files.ts";
import { divideFiles, isWorthDividing } from "./divide-files.ts";
import { type HashedArchive, type HashOptions, hashArchive } from "./hash-archive.ts";
import { KnownFiles } from "./known-files.ts";
import { cachePath, type UploadIndex } from "./last-upload.ts";
import { changedFile, tarBytes, tarEntry } from "./tar-parts.ts";

export type PackOptions = ListOptions &
  HashOptions & {
    /** Called only for a large directory. */
    readonly shouldDivide: (whole: WholeArchive) => Promise<boolean>;
  };

/** A directory as one archive. `hash` reads all of it. */
export type WholeArchive = { readonly totalBytes: number; readonly hash: () => Promise<string> };

export type WholeDirectory = HashedArchive & {
  readonly kind: "whole";
  readonly lastUploadPath: string | null;
};

export type DividedDirectory = {
  readonly kind: "divided";
  readonly hash: string;
  readonly totalBytes: number;
  readonly archives: readonly Archive[];
  readonly cacheDirectory: string | null;
  readonly lastUploadPath: string | null;
};

export type Archive = {
  readonly hash: string;
  readonly totalBytes: number;
  /** Absent if the hash was remembered. The files are then read only if the cluster lacks them. */
  readonly index?: UploadIndex;
  readonly read: () => Promise<HashedArchive>;
};

type PlannedFile = ListedFile & TarEntry;
type Packing = HashOptions & { readonly directory: string; readonly known: KnownFiles };

/** `directory` is absolute and has no symbolic links. */
export async function packDirectory(directory: string, options: PackOptions) {
  const lastUploadPath = cachePath("uploads", directory, options);
  const cacheDirectory = cachePath("archives", directory, options);
  const knownName = `known-${options.modifiedMillis ?? "own"}`;
  const known = new KnownFiles(directory, cacheDirectory && join(cacheDirectory, knownName));
  const listing = directoryFiles(directory, { ...options, suspects: (all) => known.suspects(all) });
  const files = listing.files.map(({ name, stats }) =>
    Object.assign(tarEntry(directory, name, stats), { stats }),
  );
  const totalBytes = tarBytes(files);
  let whole: WholeDirectory | null = null;
  const packWhole = async (): Promise<WholeDirectory> => {
    if (whole !== null) return whole;
    if (options.observer) await options.observer.onPlanned(totalBytes);
    whole = { kind: "whole", lastUploadPath, ...(await hashArchive(directory, files, options)) };
    return whole;
  };
  const packDivided = async (): Promise<DividedDirectory> => {
    const archives = await packArchives(files, { ...options, directory, known });
    const hash = listHash(archives.map((archive) => archive.hash));
    return { kind: "divided", hash, totalBytes, archives, cacheDirectory, lastUploadPath };
  };
  const hash = async (): Promise<string> => (await packWhole()).hash;
  const isDivided = isWorthDividing(files) && (await options.shouldDivide({ totalBytes, hash }));
  const content = await (isDivided ? packDivided() : packWhole());
  return { hash: content.hash, totalBytes: content.totalBytes, listing, content };
}

async function packArchives(all: readonly PlannedFile[], packing: Packing): Promise<Archive[]> {
  const { directory, known, observer } = packing;
  const groups = divideFiles(all).map((files) => ({
    files,
    totalBytes: tarBytes(files),
    ...known.lookUp(files),
  }));
  const unread = groups.filter(({ hash }) => hash === null).map(({ totalBytes }) => totalBytes);
  await observer?.onPlanned(
    unread.reduce((sum, bytes) => sum + bytes, 0),
    Math.max(0, ...unread),
  );
  const archives: Archive[] = [];
  for (const { files, totalBytes, hash, remember } of groups) {
    if (hash !== null) {
      archives.push({ hash, totalBytes, read: () => readAgain(files, hash, packing) });
      continue;
    }
    const hashed = await hashArchive(directory, files, packing);
    remember(hashed.hash);
    archives.push({ ...hashed, read: async () => hashed });
    // Signals must not wait for all archives.
    await setImmediate();
  }
  known.save();
  return archives;
}

async function readAgain(
  files: readonly PlannedFile[],
  hash: string,
  packing: Packing,
): Promise<HashedArchive> {
  const { directory, known } = packing;
  // The next command reads every file, and names one that has become unreadable.
  const hashed = await hashArchive(directory, files, { ...packing, observer: undefined }).catch(
    () => null,
  );
  if (hashed?.hash === hash) return hashed;
  known.forget();
  throw changedFile(directory);
}
