import { createReadStream, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import { describeSystemError } from "../cli/fs-failure.ts";
import { NlFailure, nlFailure } from "../cli/nl-failure.ts";
import { type Listing, lineage } from "./directory-files.ts";
import { Credentials, isDataDirectory, PEM_BYTES_MAX } from "./own-data.ts";
import {
  type DividedDirectory,
  type PackOptions,
  packDirectory,
  type WholeDirectory,
} from "./pack-directory.ts";
import { readSmallFile } from "./read-small-file.ts";

const HEADER_BYTES = 512;
const MAGIC_OFFSET = 257;

/** A directory or an archive as it would be sent now. */
export type PackedUpload = {
  /** As the user wrote it. */
  readonly path: string;
  /** The hash that a spec refers to. */
  readonly hash: string;
  readonly totalBytes: number;
  /** Null for an archive. */
  readonly listing: Listing | null;
  readonly content: WholeDirectory | DividedDirectory | PackedStream;
};

export type PackedStream = {
  readonly kind: "stream";
  readonly bytes: () => AsyncIterable<Uint8Array>;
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
    if (!statSync(real).isDirectory()) return await packArchive(path, real, options);
    return { path, ...(await packDirectory(real, options)) };
  } catch (cause) {
    const { code, path: failed = path } = cause as NodeJS.ErrnoException;
    if (cause instanceof NlFailure || code === undefined) throw cause;
    if (code.startsWith("Z_")) throw invalid(`${path} is damaged`, "check it with gzip -t");
    throw invalid(`${failed} cannot be read: ${describeSystemError(cause)}`, "check the path");
  }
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
