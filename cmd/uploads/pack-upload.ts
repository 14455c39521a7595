import { createReadStream, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { createGunzip } from "node:zlib";
import type { TarEntry } from "../../engine/lib/tar-header.ts";
import { describeSystemError } from "../cli/fs-failure.ts";
import { NlFailure, nlFailure } from "../cli/nl-failure.ts";
import { directoryFiles, type Listing, type ListOptions, lineage } from "./directory-files.ts";
import type { ReadObserver } from "./large-upload.ts";
import { lastUploadPath, partDigest, type UploadIndex } from "./last-upload.ts";
import { Credentials, isDataDirectory, PEM_BYTES_MAX } from "./own-data.ts";
import { readSmallFile } from "./read-small-file.ts";
import {
  changedFile,
  PART_BYTES_MAX,
  type TarPart,
  tarBytes,
  tarEntry,
  tarParts,
} from "./tar-parts.ts";

const HEADER_BYTES = 512;
const MAGIC_OFFSET = 257;
/** Files are read synchronously, and signals and connections must not wait for all of them. */
const PARTS_PER_TURN = 128;

/** A directory or an archive as it would be sent now. */
export type PackedUpload = {
  /** As the user wrote it. */
  readonly path: string;
  /** The hash that a spec refers to. */
  readonly hash: string;
  readonly totalBytes: number;
  /** Null for an archive. */
  readonly listing: Listing | null;
  readonly content: PackedDirectory | PackedStream;
};

export type PackedDirectory = {
  readonly kind: "directory";
  readonly parts: () => Iterable<TarPart>;
  readonly index: UploadIndex;
  readonly lastUploadPath: string | null;
};

type PackedStream = { readonly kind: "stream"; readonly bytes: () => AsyncIterable<Uint8Array> };

type PackOptions = ListOptions & {
  readonly observer?: ReadObserver;
  /** A fixed modification time for every file of a directory. */
  readonly modifiedMillis?: number;
};

/** Reads and hashes; nothing is sent. */
export async function packUpload(path: string, options: PackOptions): Promise<PackedUpload> {
  try {
    const real = realpathSync.native(path);
    const data = lineage(join(real, "/")).find(isDataDirectory);
    if (data !== undefined) {
      const sentence = `${path} cannot be sent: ${data} contains nl's own data`;
      throw invalid(sentence, "move what the job needs to another directory");
    }
    const isDirectory = statSync(real).isDirectory();
    return await (isDirectory ? packDirectory : packArchive)(path, real, options);
  } catch (cause) {
    const { code, path: failed = path } = cause as NodeJS.ErrnoException;
    if (cause instanceof NlFailure || code === undefined) throw cause;
    if (code.startsWith("Z_")) throw invalid(`${path} is damaged`, "check it with gzip -t");
    throw invalid(`${failed} cannot be read: ${describeSystemError(cause)}`, "check the path");
  }
}

async function packDirectory(path: string, real: string, options: PackOptions) {
  const listing = directoryFiles(real, options);
  const planned = listing.names.map((name) => tarEntry(real, name));
  if (options.observer) await options.observer.onPlanned(tarBytes(planned));
  const entries: TarEntry[] = [];
  // Each file is examined just before and after it is read. No later check would notice a cut or
  // mixed file, because the parts that the server has are not read again.
  function* stableEntries(): Generator<TarEntry> {
    for (const name of listing.names) {
      const own = tarEntry(real, name);
      const entry = { ...own, modifiedMillis: options.modifiedMillis ?? own.modifiedMillis };
      entries.push(entry);
      yield entry;
      if (!Bun.deepEquals(own, tarEntry(real, name))) throw changedFile(join(real, name));
    }
  }
  const hasher = new Bun.CryptoHasher("sha256");
  const digests: number[] = [];
  const lengths: number[] = [];
  // New memory for each part would add a quarter to the time of this pass.
  const scratch = Buffer.allocUnsafe(PART_BYTES_MAX);
  for (const part of tarParts(real, stableEntries())) {
    const bytes = part.read(scratch);
    options.observer?.onRead(bytes.length);
    hasher.update(bytes);
    digests.push(partDigest(bytes));
    lengths.push(bytes.length);
    if (digests.length % PARTS_PER_TURN === 0) await setImmediate();
  }
  const totalBytes = lengths.reduce((sum, length) => sum + length);
  const index = { hash: hasher.digest("hex"), digests, lengths };
  const content: PackedDirectory = {
    kind: "directory",
    parts: () => tarParts(real, entries),
    index,
    lastUploadPath: lastUploadPath(real, options),
  };
  return { path, hash: index.hash, totalBytes, listing, content };
}

/** Sent decompressed, which nodes of every version can unpack. */
async function packArchive(path: string, real: string, { certificates, observer }: PackOptions) {
  if (!statSync(real).isFile()) throw notAnArchive(path);
  await observer?.onPlanned(statSync(real).size);
  const isGzip = (await Bun.file(real).slice(0, 2).bytes()).toHex() === "1f8b";
  const bytes = (): AsyncIterable<Buffer> =>
    // An error ends the iteration of the last stream.
    isGzip ? pipeline(createReadStream(real), createGunzip(), () => {}) : createReadStream(real);
  const hasher = new Bun.CryptoHasher("sha256");
  const credentials = new Credentials(certificates.map((file) => readSmallFile(file)));
  let [totalBytes, text] = [0, ""];
  for await (const part of bytes()) {
    totalBytes += part.length;
    observer?.onRead(part.length);
    hasher.update(part);
    text = text.slice(-PEM_BYTES_MAX) + part.toString("latin1");
    const isFirstHeader = totalBytes - part.length < HEADER_BYTES && totalBytes >= HEADER_BYTES;
    if (isFirstHeader && !text.startsWith("ustar", MAGIC_OFFSET)) throw notAnArchive(path);
    credentials.add(path, text);
  }
  if (totalBytes < HEADER_BYTES) throw notAnArchive(path);
  if (credentials.own().length > 0) {
    const sentence = `${path} cannot be sent: it contains an nl key or certificate`;
    throw invalid(sentence, "unpack it and upload the directory, which excludes these files");
  }
  const content: PackedStream = { kind: "stream", bytes };
  return { path, hash: hasher.digest("hex"), totalBytes, listing: null, content };
}

const invalid = (sentence: string, hint: string): NlFailure =>
  nlFailure("invalid_argument", `upload: ${sentence}`, hint);

const notAnArchive = (path: string): NlFailure =>
  invalid(
    `${path} is not a directory, .tar or .tar.gz`,
    "for a single small file, use --copy FILE:PATH",
  );
