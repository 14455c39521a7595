import { futimesSync, readdirSync } from "node:fs";
import { dirname } from "node:path";
import { setImmediate } from "node:timers/promises";
import { type PackedFile, packedFiles } from "../../blobs/formats/files-pack.ts";
import { PackReader } from "../../blobs/formats/pack.ts";
import { linkStaysInside } from "../../lib/files/link-stays-inside.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type BlobId, blobHash } from "../../model/blobs/blob-id.ts";
import type { StagedInputs, StagedPart } from "../../model/blobs/manifest.ts";
import { STDOUT_RESULT_NAME } from "../../model/files/artifact-paths.ts";
import { blobPath } from "../../model/node/host-directories.ts";
import { privateName } from "../../model/notes/private-names.ts";
import { closing } from "../../storage/small-files/closing.ts";
import type { Member } from "./cached-input.ts";
import { type Creation, JobDirectory, JobPathError, pathError } from "./job-directory.ts";
import {
  createWorkDirectory,
  type Unpacking,
  unpackUpload,
  watchWrites,
  writeChunks,
} from "./unpack-upload.ts";

const CHUNK_BYTES = 1024 * 1024;

/**
 * Unpacks a job's upload and the files of its dependencies, and returns their directory. An error
 * result means that a retry would also fail. Throws on a node failure, such as a damaged blob.
 */
export async function unpackInputs(
  unpacking: Unpacking,
  inputs: BlobId,
): Promise<Result<string, string>> {
  const staged = await readStaged(unpacking, inputs);
  const target =
    staged.upload === null
      ? createWorkDirectory(unpacking)
      : await unpackUpload({ ...unpacking, hash: blobHash(staged.upload) });
  if (!target.ok) return err(`upload: ${target.error}`);
  const taken = new Set(unpacking.mergesInputs ? [] : readdirSync(target.value));
  const clash = requiredNames(staged).find((name) => taken.has(name));
  if (clash !== undefined) {
    const why = "the upload has an entry with that name: rename that entry or the job";
    return err(`inputs: cannot unpack ${privateName(JSON.stringify(clash))}: ${why}`);
  }
  const isWanted = (path: string): boolean => !taken.has(topName(path));
  const unpacked = await unpackInto(unpacking, staged, { path: target.value, isWanted });
  unpacking.onInputs?.(readdirSync(target.value).filter(isWanted));
  return unpacked;
}

/** Unpacks the inputs with these names once more, into a directory that exists. */
export async function copyInputs(
  unpacking: Unpacking,
  inputs: BlobId,
  { path, names }: { readonly path: string; readonly names: readonly string[] },
): Promise<Result<string, string>> {
  const wanted = new Set(names);
  const isWanted = (one: string): boolean => wanted.has(topName(one));
  return unpackInto(unpacking, await readStaged(unpacking, inputs), { path, isWanted });
}

const pathOf = ({ hostDirectory }: Unpacking, id: BlobId): string =>
  blobPath(dirname(hostDirectory), id);

const readStaged = async (unpacking: Unpacking, inputs: BlobId): Promise<StagedInputs> =>
  (await openFile(pathOf(unpacking, inputs)).index<StagedInputs>()).index;

const topName = (path: string): string => path.split("/", 1)[0] ?? "";

/** A failure handler starts without the input of a job that did not complete. */
function requiredNames({ parts, directories = [] }: StagedInputs): readonly string[] {
  const optional = new Set(parts.flatMap((part) => (part.isOptional ? part.directory : [])));
  const required = parts.flatMap((part) => (part.isOptional ? [] : part.directory));
  return [...required, ...directories.filter((path) => !optional.has(path))].map(topName);
}

async function unpackInto(
  unpacking: Unpacking,
  { parts, directories = [] }: StagedInputs,
  target: { readonly path: string; readonly isWanted: (path: string) => boolean },
): Promise<Result<string, string>> {
  using directory = JobDirectory.open(target.path);
  for (const part of parts.filter((one) => target.isWanted(one.directory))) {
    const packPath = pathOf(unpacking, part.files);
    const error = await unpackPart({ ...unpacking, directory, packPath }, part);
    if (error !== null) return err(`inputs: ${error}`);
  }
  for (const path of directories.filter(target.isWanted)) {
    const error = await errorOf(path, () => directory.makeDirectory(path, creationFor(unpacking)));
    if (error !== null) return err(`inputs: ${error}`);
  }
  return ok(target.path);
}

const creationFor = ({ user }: Pick<Unpacking, "user">): Creation => ({
  owner: user,
  directoryMode: 0o755,
});

type Part = Omit<Unpacking, "directory"> & {
  readonly directory: JobDirectory;
  readonly packPath: string;
};

/** Returns what is in the way and its remedy, or null. */
async function unpackPart(
  part: Part,
  { directory: prefix, isOptional, omitsResult }: StagedPart,
): Promise<string | null> {
  const unpacked: PackedFile[] = [];
  for await (const member of membersOf(part)) {
    if (omitsResult && member.path === STDOUT_RESULT_NAME) continue;
    const file = { ...member, path: `${prefix}/${member.path.replace(/^\/+/, "")}` };
    const error = rejectLink(part, file) ?? (await errorOf(file.path, () => unpack(part, file)));
    if (error === null) unpacked.push(file);
    else if (!isOptional) return error;
  }
  // Last, because creating an entry needs a writable directory and changes its time.
  for (const { kind, path, mode = 0o755, modifiedAt = 0 } of unpacked.toReversed()) {
    if (kind === "directory") part.directory.finishDirectory(path, mode, modifiedAt);
  }
  return null;
}

function rejectLink(
  { confinesLinks }: Part,
  { kind, path, target = "" }: PackedFile,
): string | null {
  if (!confinesLinks || kind !== "link") return null;
  const depth = path.split("/").filter((name) => name !== "" && name !== ".").length - 1;
  return linkStaysInside(target, depth)
    ? null
    : `the link ${privateName(JSON.stringify(path))} leads out of $NL_INPUTS: keep the file itself as the artifact, or run this job without here`;
}

async function errorOf(path: string, create: () => Promise<void> | void): Promise<string | null> {
  try {
    await create();
    return null;
  } catch (error) {
    const why = pathError(error);
    if (why === null) throw error;
    return `cannot unpack ${privateName(JSON.stringify(path))}: ${why}: rename the file or the job`;
  }
}

async function* membersOf(part: Part): AsyncGenerator<Member<PackedFile>> {
  const { onUnpacked: _, ...silent } = part;
  const [pack, onBytes] = [openFile(part.packPath), watchWrites(part)];
  using cached = await part.cache?.open<PackedFile>({
    id: part.packPath,
    storedBytes: Bun.file(part.packPath).size,
    isShared: part.isShared ?? false,
    onWait: () => onBytes(0),
    async decode(add) {
      const onCached = watchWrites(silent);
      for (const file of await packedFiles(pack)) {
        const { sizeBytes, path, target = "" } = file;
        const chunks = contentOf(pack, file, onCached);
        await add(file, { sizeBytes, nameBytes: path.length + target.length, chunks });
      }
    },
  });
  if (cached) return yield* cached.input.members(onBytes);
  for (const file of await packedFiles(pack)) {
    yield {
      ...file,
      writeTo: (fd) => writeChunks(fd, contentOf(pack, file, onBytes), file.sizeBytes),
    };
  }
}

async function* contentOf(pack: PackReader, file: PackedFile, onBytes: (bytes: number) => void) {
  for await (const chunk of pack.chunks(file.position, file.sizeBytes, CHUNK_BYTES)) {
    onBytes(chunk.length);
    yield chunk;
    // The lease and other tasks must not wait for all files.
    await setImmediate();
  }
}

async function unpack({ directory, user }: Part, file: Member<PackedFile>) {
  const creation = creationFor({ user });
  const { path, kind, target = "", executable, mode = executable ? 0o755 : 0o644 } = file;
  if (kind === "directory") return directory.makeDirectory(path, creation);
  if (directory.has(path, creation)) {
    throw new JobPathError("the upload, or another input, has a file with that name");
  }
  if (kind === "link") return directory.createSymlink(path, creation, Buffer.from(target));
  using opened = closing(directory.createFile(path, creation, mode));
  await file.writeTo(opened.fd);
  const modifiedSeconds = (file.modifiedAt ?? 0) / 1000;
  futimesSync(opened.fd, modifiedSeconds, modifiedSeconds);
}

function openFile(path: string): PackReader {
  const file = Bun.file(path);
  return new PackReader({
    sizeBytes: file.size,
    async read(offset, length, isIntact) {
      const bytes = await file
        .slice(offset, offset + length)
        .bytes()
        .catch(() => null);
      if (bytes === null || !isIntact(bytes)) throw new Error("an input on this node is damaged");
      return bytes;
    },
  });
}
