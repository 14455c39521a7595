import {
  chmodSync,
  chownSync,
  createReadStream,
  existsSync,
  futimesSync,
  mkdirSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { pipeline, Readable } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { createGunzip } from "node:zlib";
import { readTar, TarError, type TarMember } from "../../blobs/formats/read-tar.ts";
import { unreachable } from "../../lib/assert.ts";
import { isGzip, isZlibError } from "../../lib/files/tar-header.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { TreeSize } from "../../model/disk/plan-kept-work.ts";
import { UNDATED_MILLIS } from "../../model/files/undated-files.ts";
import { privateName } from "../../model/notes/private-names.ts";
import { closing } from "../../storage/small-files/closing.ts";
import type { KeptWork } from "../kept-work/kept-work.ts";
import type { WorkReuse } from "../kept-work/work-reuse.ts";
import { archivePath } from "./archive-path.ts";
import type { Member } from "./cached-input.ts";
import type { InputCache } from "./input-cache.ts";
import { type Creation, type Ids, JobDirectory, JobPathError, pathError } from "./job-directory.ts";
import { syncInSteps } from "./sync-in-steps.ts";

/** Relative to the task's directory. */
export const UPLOAD_DIRECTORY = "upload";

/** A compressed upload can expand a thousandfold. The larger of these limits applies. */
const UNPACKED_BYTES_MAX = 4 * 1024 ** 3;
const EXPANSION_MAX = 4;
const EXPANSION_ERROR = "it expands to more than 4 GiB, and to more than four times its size";
const MEMBERS_MAX = 1_000_000;
/** The node's disk is checked whenever this much more has been unpacked. */
const DISK_CHECK_BYTES = 1024 ** 2;
const CHUNK_BYTES = 128 * 1024;
const NAME_QUOTED_MAX = 200;

type Header = Omit<TarMember, "content">;

export type Unpacking = {
  readonly cache?: InputCache;
  readonly keptWork?: KeptWork;
  /** Set if the attempt may start from a kept /work, and leave one. */
  readonly reuse?: WorkReuse | undefined;
  /** Whether other attempts have the same inputs. */
  readonly isShared?: boolean;
  /** No sandbox confines the job, so the links among its inputs must stay among them. */
  readonly confinesLinks?: boolean;
  /** Called whenever the work advances, with the bytes that the task's directory has gained. */
  readonly onUnpacked?: (bytes: number) => void;
  /** Whether an input may share its directory with the upload. */
  readonly mergesInputs?: boolean;
  /** Called with the names under which inputs are in /work. */
  readonly onInputs?: (names: readonly string[]) => void;
  /** The task host's directory. */
  readonly hostDirectory: string;
  /** The task's directory. */
  readonly directory: string;
  readonly hash: string;
  /** The hashes of a divided upload's archives, which replace `hash`. */
  readonly archives?: readonly string[] | undefined;
  readonly user: Ids;
  /** Returns false if the disk is low on space. */
  readonly hasFreeSpace: () => boolean;
  readonly signal: AbortSignal;
};

/**
 * Unpacks the tar or tar.gz archives of an upload for one attempt and returns its path. An error
 * result means that a retry would also fail. Throws on a node failure, such as a damaged copy.
 */
export async function unpackUpload(unpacking: Unpacking): Promise<Result<string, string>> {
  const { hostDirectory, archives = [unpacking.hash], user, reuse } = unpacking;
  const paths = archives.map((hash) => archivePath(hostDirectory, hash));
  if (!paths.every(existsSync)) {
    const remedy = "upload it again with nl run --upload DIR or nl apply -f FILE";
    return err(`the uploaded directory is no longer on any reachable node: ${remedy}`);
  }
  const nowSeconds = Date.now() / 1000;
  const onProgress = (): void => watchWrites(unpacking)(0);
  const tree = await reuse?.begin({ archives, nowSeconds, onProgress });
  const { value: target } = createWorkDirectory(unpacking);
  using directory = JobDirectory.open(target);
  const count = limitTotals(paths, tree?.content);
  for (const hash of archives) {
    if (tree?.isComplete(hash)) continue;
    const error = await visitArchive({ ...unpacking, hash }, async (member) => {
      if (tree?.add(hash, member) === false) return;
      count(member);
      const isUndated = member.modifiedSeconds * 1000 === UNDATED_MILLIS;
      const modifiedSeconds = isUndated ? nowSeconds : member.modifiedSeconds;
      const creation = { owner: user, directoryMode: 0o755 };
      await extract({ ...member, modifiedSeconds }, directory, creation);
    });
    if (reuse?.isReused && !tree?.isRegular)
      throw new Error("these archives must be unpacked in order, into an empty directory");
    if (error !== null) return err(`${error}: correct the archive and upload it again`);
    tree?.markComplete(hash);
  }
  await reuse?.finish();
  return ok(target);
}

const unpackedBytesMax = (paths: readonly string[]): number =>
  Math.max(
    UNPACKED_BYTES_MAX,
    EXPANSION_MAX * paths.reduce((sum, path) => sum + Bun.file(path).size, 0),
  );

/** The returned function counts a member. It throws if the archives together exceed a limit. */
function limitTotals(paths: readonly string[], present?: TreeSize): (member: Header) => void {
  const bytesMax = unpackedBytesMax(paths);
  let { entries, bytes } = present ?? { entries: 0, bytes: 0 };
  return ({ sizeBytes }) => {
    entries += 1;
    bytes += sizeBytes;
    if (entries > MEMBERS_MAX)
      throw new JobPathError(`the upload has more than ${MEMBERS_MAX} entries`);
    if (bytes > bytesMax) throw new JobPathError(EXPANSION_ERROR);
  };
}

/** Returns what is wrong with the archive `unpacking.hash`, or null. */
async function visitArchive(
  unpacking: Unpacking,
  visit: (member: Member<Header>) => Promise<void>,
): Promise<string | null> {
  const archive = archivePath(unpacking.hostDirectory, unpacking.hash);
  using cached = await openCached(archive, unpacking);
  return await (cached
    ? visitAll(cached.input.members(watchWrites(unpacking)), visit)
    : readArchive(archive, unpacking, (member) =>
        visit({ ...member, writeTo: (fd) => writeChunks(fd, member.content(), member.sizeBytes) }),
      ));
}

/** The returned function reports progress. It throws if the task is stopped or the disk is low. */
export function watchWrites({ signal, hasFreeSpace, onUnpacked }: Omit<Unpacking, "directory">) {
  let uncheckedBytes = 0;
  return (bytes: number): void => {
    signal.throwIfAborted();
    onUnpacked?.(bytes);
    uncheckedBytes += bytes;
    if (uncheckedBytes < DISK_CHECK_BYTES) return;
    uncheckedBytes = 0;
    if (!hasFreeSpace())
      throw new Error("the disk of this node is too full to unpack the job's files");
  };
}

export async function writeChunks(
  fd: number,
  chunks: AsyncIterable<Buffer>,
  sizeBytes: number,
): Promise<void> {
  const onWritten = syncInSteps(fd, sizeBytes);
  for await (const chunk of chunks) {
    writeFileSync(fd, chunk);
    await onWritten(chunk.length);
  }
}

function openCached(archive: string, unpacking: Unpacking) {
  const { onUnpacked: _, ...silent } = unpacking;
  return unpacking.cache?.open<Header>({
    id: archive,
    storedBytes: Bun.file(archive).size,
    isShared: unpacking.isShared ?? false,
    onWait: () => watchWrites(unpacking)(0),
    async decode(add) {
      const error = await readArchive(archive, silent, ({ content, ...header }) => {
        const nameBytes = header.name.length + header.target.length;
        return add(header, { sizeBytes: header.sizeBytes, nameBytes, chunks: content() });
      });
      if (error !== null) throw new Error(error);
    },
  });
}

/** Returns what is wrong with the archive, or null. Throws if this copy is damaged. */
async function readArchive(
  archive: string,
  unpacking: Unpacking,
  visit: (member: TarMember) => Promise<void>,
): Promise<string | null> {
  const isCompressed = isGzip(await Bun.file(archive).slice(0, 3).bytes());
  // The agent has verified the copy, but the task may have waited long for a slot since.
  const hasher = new Bun.CryptoHasher("sha256");
  const stored = hashedChunks(archive, hasher);
  const chunks = archiveChunks(
    isCompressed ? gunzip(keptOpen(stored)) : keptOpen(stored),
    unpackedBytesMax([archive]),
    unpacking,
  );
  try {
    const error = await visitAll(readTar(chunks), visit);
    // Damage can look like an invalid archive, so the rest is hashed after an error too.
    for await (const _chunk of stored) unpacking.signal.throwIfAborted();
    if (hasher.digest("hex") !== unpacking.hash)
      throw new Error("the upload on this node is damaged");
    return error;
  } finally {
    await chunks.return(undefined);
    await stored.return(undefined);
  }
}

export function createWorkDirectory({ directory, user }: Unpacking) {
  const target = join(directory, UPLOAD_DIRECTORY);
  mkdirSync(target, { recursive: true });
  // A user name that only the image can resolve maps to another uid, which needs read access.
  chmodSync(target, 0o755);
  if (process.getuid?.() === 0) chownSync(target, user.uid, user.gid);
  return { ok: true, value: target } as const;
}

async function* hashedChunks(path: string, hasher: Bun.CryptoHasher): AsyncGenerator<Buffer> {
  for await (const chunk of createReadStream(path, { highWaterMark: CHUNK_BYTES })) {
    hasher.update(chunk);
    yield chunk;
  }
}

/** A reader that stops early leaves the rest of the chunks to the next one. */
const keptOpen = (chunks: AsyncIterator<Buffer>): AsyncIterable<Buffer> => ({
  [Symbol.asyncIterator]: () => ({ next: () => chunks.next() }),
});

const gunzip = (chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> =>
  pipeline(Readable.from(chunks), createGunzip({ chunkSize: CHUNK_BYTES }), () => undefined);

async function* archiveChunks(
  tar: AsyncIterable<Buffer>,
  bytesMax: number,
  unpacking: Unpacking,
): AsyncGenerator<Buffer> {
  const onBytes = watchWrites(unpacking);
  let bytes = 0;
  for await (const chunk of tar) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new JobPathError(EXPANSION_ERROR);
    onBytes(chunk.length);
    yield chunk;
    // Files are written synchronously, and the lease and other tasks must not wait for all of them.
    await setImmediate();
  }
}

/** Returns what is wrong with the archive, or null. */
async function visitAll<One extends Header>(
  members: AsyncIterable<One>,
  visit: (member: One) => Promise<void>,
): Promise<string | null> {
  let subject = "the archive";
  try {
    for await (const member of members) {
      subject = privateName(JSON.stringify(member.name.toString().slice(0, NAME_QUOTED_MAX)));
      await visit(member);
      subject = "the archive";
    }
    return null;
  } catch (error) {
    if (error instanceof TarError) return `cannot unpack ${subject}: ${error.message}`;
    const why = isZlibError(error) ? `invalid gzip data (${error.message})` : pathError(error);
    if (why === null) throw error;
    return `cannot unpack ${subject}: ${why}`;
  }
}

async function extract(member: Member<Header>, directory: JobDirectory, creation: Creation) {
  const { kind, name, target, mode, modifiedSeconds } = member;
  switch (kind) {
    case "directory":
      // Later members may still have to be written into it.
      return directory.makeDirectory(name, creation, mode | 0o700);
    case "symlink":
      return directory.createSymlink(name, creation, target);
    case "hard-link":
      return directory.createHardLink(name, creation, target);
    case "special":
      throw new JobPathError("devices, FIFOs and sparse files are not supported");
    case "file":
      break;
    default:
      return unreachable(kind);
  }
  using file = closing(directory.createFile(name, creation, mode));
  await member.writeTo(file.fd);
  futimesSync(file.fd, modifiedSeconds, modifiedSeconds);
}
