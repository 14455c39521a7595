import { constants, type Stats } from "node:fs";
import { access, lstat, readdir } from "node:fs/promises";
import { basename, join } from "node:path";

/** A file or directory that not every account may read. `isOwn`: nl's own account may. */
export type PrivateFile = Pick<Stats, "uid" | "gid" | "mode"> & {
  readonly path: string;
  readonly isOwn: boolean;
};

export type Findings = { readonly files: readonly PrivateFile[]; readonly isComplete: boolean };

export type SearchLimits = {
  /** For each root. The search ends with the directory in which it reaches this. */
  readonly entriesMax: number;
  /** Names of directories that are examined, but not entered. */
  readonly skipped: readonly string[];
};

const DENIED = "EACCES";
const DELETED = ["ENOENT", "ENOTDIR"];

/** Searches breadth first, follows no link, and enters no private directory. Throws on I/O errors. */
export async function findPrivateFiles(root: string, limits: SearchLimits): Promise<Findings> {
  const files: PrivateFile[] = [];
  const directories: { readonly path: string; readonly stats: Stats }[] = [];
  const addPrivate = async (path: string, stats: Stats): Promise<void> => {
    const mode = stats.isDirectory() ? constants.X_OK : constants.R_OK;
    const isOwn = (await access(path, mode).catch(expected)) !== DENIED;
    files.push({ path, isOwn, uid: stats.uid, gid: stats.gid, mode: stats.mode });
  };
  const examine = async (path: string): Promise<void> => {
    const stats = await lstat(path).catch(expected);
    if (typeof stats === "string") return;
    if (!isPublic(stats)) return addPrivate(path, stats);
    if (stats.isDirectory() && !limits.skipped.includes(basename(path)))
      directories.push({ path, stats });
  };
  await examine(root);
  let count = 0;
  for (const { path, stats } of directories) {
    if (count >= limits.entriesMax) return { files, isComplete: false };
    const entries = await readdir(path, { withFileTypes: true }).catch(expected);
    // What cannot be listed can still be opened by name.
    if (entries === DENIED) await addPrivate(path, stats);
    if (typeof entries === "string") continue;
    const names = entries.filter((entry) => !entry.isSymbolicLink()).map(({ name }) => name);
    count += names.length;
    await Promise.all(names.map((name) => examine(join(path, name))));
  }
  return { files, isComplete: true };
}

const isPublic = (stats: Stats): boolean =>
  (stats.mode & (stats.isDirectory() ? constants.S_IXOTH : constants.S_IROTH)) !== 0;

/** Returns the code of an error that is part of a normal search, and throws any other. */
function expected(error: NodeJS.ErrnoException): string {
  const { code = "" } = error;
  if (code === DENIED || DELETED.includes(code)) return code;
  throw error;
}
