import { constants, type Stats } from "node:fs";
import { access, lstat, readdir } from "node:fs/promises";
import { hasAccessList } from "../../libc.ts";

/** A file or directory that not every account may read. */
export type PrivateFile = {
  readonly path: string;
  /** Whether nl's own account may read it. */
  readonly isOwn: boolean;
  readonly readers: Readers;
};

/** Null if they are unknown, as with an ACL. `gid` is null if the group has no more than others. */
type Readers = { readonly uid: number; readonly gid: number | null } | null;

export type Findings = { readonly files: readonly PrivateFile[]; readonly isComplete: boolean };

export type SearchLimits = {
  /** The search ends with the directory in which it reaches this. */
  readonly entriesMax: number;
  /** Paths that are not touched. */
  readonly skipped: readonly string[];
  /** The file system may stop answering, so the search makes one call at a time. */
  readonly isRemote?: boolean;
};

type Search = SearchLimits & { readonly files: PrivateFile[]; readonly directories: string[] };

const DENIED = "EACCES";
/** The last two are mounts that stay broken until they are replaced. */
const ABSENT = ["ENOENT", "ENOTDIR", "ENOTCONN", "ESTALE"];
const OTHERS_ACCESS = constants.S_IROTH | constants.S_IXOTH;

/** Searches breadth first, follows no link, and enters no private directory. Throws on I/O errors. */
export async function findPrivateFiles(root: string, limits: SearchLimits): Promise<Findings> {
  const skipped = limits.skipped.map(toLatin1);
  const search: Search = { ...limits, skipped, files: [], directories: [] };
  const { files } = search;
  await examine(toLatin1(root), search);
  const queue = search.directories.splice(0);
  let count = 0;
  for (const directory of queue) {
    if (count >= limits.entriesMax) return { files, isComplete: false };
    const paths = await list(directory, search);
    count += paths.length;
    if (limits.isRemote) for (const path of paths) await examine(path, search);
    else await Promise.all(paths.map((path) => examine(path, search)));
    // A fixed order, so that a search that reaches its limit always finds the same files.
    queue.push(...search.directories.splice(0).sort());
  }
  return { files, isComplete: true };
}

async function examine(path: string, search: Search): Promise<void> {
  if (search.skipped.includes(path)) return;
  const stats = await lstat(bytesOf(path)).catch(expected);
  // FUSE denies even root what it allows the user of the mount.
  if (stats === DENIED && search.isRemote) search.files.push(await privateFile(path, null));
  if (typeof stats === "string") return;
  if (!isPublic(stats)) {
    search.files.push(await privateFile(path, readersOf(path, stats, search), stats));
  } else if (stats.isDirectory()) {
    search.directories.push(path);
  }
}

async function list(directory: string, { files }: Search): Promise<readonly string[]> {
  const options = { withFileTypes: true, encoding: "latin1" } as const;
  const entries = await readdir(bytesOf(directory), options).catch(expected);
  // What cannot be listed can still be opened by name.
  if (entries === DENIED) files.push(await privateFile(directory, null));
  if (typeof entries === "string") return [];
  return entries.filter((one) => !one.isSymbolicLink()).map(({ name }) => `${directory}/${name}`);
}

/** Without `stats`, it is a directory. */
async function privateFile(path: string, readers: Readers, stats?: Stats): Promise<PrivateFile> {
  const mode = stats?.isDirectory() === false ? constants.R_OK : constants.X_OK;
  const isOwn = (await access(bytesOf(path), mode).catch(expected)) !== DENIED;
  return { path: nearestUtf8(path), isOwn, readers };
}

const isPublic = (stats: Stats): boolean =>
  (stats.mode & (stats.isDirectory() ? constants.S_IXOTH : constants.S_IROTH)) !== 0;

/** The group's bits bound those of an ACL. A server may have its own kind of ACL. */
function readersOf(path: string, stats: Stats, { isRemote }: SearchLimits): Readers {
  const { uid, gid, mode } = stats;
  if (((mode >> 3) & ~mode & OTHERS_ACCESS) === 0) return { uid, gid: null };
  return isRemote || hasAccessList(bytesOf(path)) ? null : { uid, gid };
}

/** A name need not be UTF-8, so the search uses one character for each byte. */
const toLatin1 = (path: string): string => Buffer.from(path).toString("latin1");
const bytesOf = (path: string): Buffer => Buffer.from(path, "latin1");

/** A sandbox cannot name any other path, so it hides the directory above. */
const nearestUtf8 = (path: string): string =>
  bytesOf(path)
    .toString()
    .replace(/\/[^/]*\uFFFD.*/s, "");

/** Returns the code of an error that is part of a normal search, and throws any other. */
function expected(error: NodeJS.ErrnoException): string {
  const { code = "" } = error;
  if (code === DENIED || ABSENT.includes(code)) return code;
  throw error;
}
