import {
  closeSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import type { ArtifactPiece } from "../../engine/client/client.ts";
import { orNull, type Result } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import { type NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { compileAsUsual } from "../cli/process/jit-policy.ts";
import { EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import { type Entry, setTime, writeEntries } from "./write-entries.ts";

type Wanted = {
  /** The requested path; empty = everything. */
  readonly path: string;
  /** A file, a directory, or `-`. */
  readonly target: string;
  readonly world: Pick<World, "out" | "err">;
  /** Called with the destination of each file and link before it is written. */
  readonly claim?: (destination: string) => void;
};

type Chunks = AsyncIterable<Result<ArtifactPiece, NlError>>;

/** `count` is the number of files, links and directories, with the links that were omitted. */
type Written = { readonly count: number; readonly isWhole: boolean };

const MANY_FILES = 100;
const STORE_THE_FILE = "in the job, delete the link, or store its file with cp -L";

/** Writes the files of one job, and returns the exit code. */
export async function writeArtifacts(
  chunks: Chunks,
  wanted: Wanted & { readonly mayBeEmpty?: boolean },
): Promise<number> {
  const { count, isWhole } = await writeFiles(chunks, wanted);
  if (count === 0 && !wanted.mayBeEmpty) throw noArtifacts();
  return isWhole ? 0 : EXIT_PARTLY_FAILED;
}

/** Writes files as `cp -r` would. Each gets its final name only when it is complete. */
export async function writeFiles(chunks: Chunks, wanted: Wanted): Promise<Written> {
  const others: ArtifactPiece[] = [];
  async function* regularFiles(): Chunks {
    for await (const chunk of chunks) {
      if (chunk.ok && chunk.value.kind !== undefined) others.push(chunk.value);
      else yield chunk;
    }
  }
  const count = await writeRegularFiles(regularFiles(), wanted);
  if (wanted.target === "-") {
    if (count === 0 && others.length > 0) throw notOneFile(wanted.path);
    return { count, isWhole: true };
  }
  const entries = others.map((chunk): Entry => ({ chunk, destination: entryPath(chunk, wanted) }));
  for (const { chunk, destination } of entries) {
    if (chunk.kind === "link") wanted.claim?.(destination);
  }
  const skipped = writeEntries(entries, wanted.target);
  for (const { chunk } of skipped) {
    const link = cleanLine(`${chunk.path} -> ${chunk.target}`);
    wanted.world.err(`nl: did not copy the link ${link}: it leads out of the destination\n`);
  }
  if (skipped.length > 0) wanted.world.err(`hint: ${STORE_THE_FILE}\n`);
  return { count: count + entries.length, isWhole: skipped.length === 0 };
}

/** Unlike a single file, a directory is always created inside the destination. */
const entryPath = ({ path }: ArtifactPiece, wanted: Wanted): string =>
  destinationOf(path, { ...wanted, target: `${wanted.target}/` });

async function writeRegularFiles(chunks: Chunks, wanted: Wanted): Promise<number> {
  let file: OpenFile | null = null;
  let count = 0;
  try {
    for await (const result of chunks) {
      const chunk = orFail(result);
      if (chunk.offset === 0) {
        file?.finish();
        file = null;
        if (wanted.target === "-" && count > 0) throw notOneFile(wanted.path);
        file = openFile(chunk, wanted);
        count += 1;
        if (count === MANY_FILES) compileAsUsual();
      }
      file?.write(chunk.data);
    }
    file?.finish();
  } catch (error) {
    file?.giveUp();
    throw error;
  }
  return count;
}

type OpenFile = Pick<WrittenFile, "write" | "finish" | "giveUp">;

function openFile(chunk: ArtifactPiece, wanted: Wanted): OpenFile {
  if (wanted.target === "-") {
    if (chunk.path !== wanted.path) throw notOneFile(wanted.path);
    return onStream(chunk, (data) => wanted.world.out(data));
  }
  const path = destinationOf(chunk.path, wanted);
  wanted.claim?.(path);
  if (path !== wanted.target || isReplaceable(path)) return new WrittenFile(chunk, path);
  const file = openSync(path, "w");
  return onStream(
    chunk,
    (data) => writeAll(file, data),
    () => closeSync(file),
  );
}

/** A rename would destroy a device, a pipe, or a link to an open file such as /dev/stdout. */
function isReplaceable(path: string): boolean {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined || found.isFile()) return true;
  if (!found.isSymbolicLink() || readlinkSync(path).startsWith("/proc/")) return false;
  return statSync(path, { throwIfNoEntry: false })?.isFile() ?? true;
}

function onStream(
  { path, sizeBytes }: ArtifactPiece,
  send: (data: Uint8Array) => void,
  close = (): void => undefined,
): OpenFile {
  let bytes = 0;
  return {
    write(data) {
      send(data);
      bytes += data.length;
    },
    finish() {
      checkWhole(path, bytes, sizeBytes);
      close();
    },
    giveUp: close,
  };
}

function writeAll(file: number, data: Uint8Array): void {
  for (let done = 0; done < data.length;) done += writeSync(file, data, done);
}

class WrittenFile {
  readonly #chunk: ArtifactPiece;
  readonly #path: string;
  readonly #part: string;
  readonly #file: number;
  readonly #inode: bigint;
  #bytes = 0;

  constructor(chunk: ArtifactPiece, path: string) {
    this.#chunk = chunk;
    this.#path = path;
    this.#part = partPath(path);
    this.#file = createPart(this.#part, (chunk.mode ?? (chunk.executable ? 0o777 : 0o666)) & 0o777);
    this.#inode = fstatSync(this.#file, { bigint: true }).ino;
  }

  write(data: Uint8Array): void {
    writeAll(this.#file, data);
    this.#bytes += data.length;
  }

  finish(): void {
    checkWhole(this.#chunk.path, this.#bytes, this.#chunk.sizeBytes);
    if (!this.#hasPart()) throw otherCopy(this.#path);
    closeSync(this.#file);
    setTime(this.#part, this.#chunk);
    renameSync(this.#part, this.#path);
  }

  giveUp(): void {
    if (this.#hasPart()) rmSync(this.#part, { force: true });
  }

  /** False if a later copy to the same destination has taken the name. */
  #hasPart(): boolean {
    return lstatSync(this.#part, { bigint: true, throwIfNoEntry: false })?.ino === this.#inode;
  }
}

/** Never writes to an existing file, or through a link. Most files need only the first call. */
function createPart(path: string, mode: number): number {
  const create = (): number => openSync(path, "wx", mode);
  const file = orNull(create);
  if (file !== null) return file;
  mkdirSync(dirname(path), { recursive: true });
  // An interrupted copy has left it, or it is a link that an earlier copy created.
  rmSync(path, { force: true });
  return create();
}

const NAME_BYTES_MAX = 255;

/** Each copy uses the same name, so that the next one replaces what an interrupted one has left. */
function partPath(path: string): string {
  const name = `${basename(path)}.nl-part`;
  const fits = Buffer.byteLength(name) <= NAME_BYTES_MAX;
  return join(dirname(path), fits ? name : `${Bun.hash(name).toString(16)}.nl-part`);
}

/** The destination path; files in a requested directory keep their relative paths. */
export function destinationOf(
  found: string,
  { path, target }: Pick<Wanted, "path" | "target">,
): string {
  // Paths come from another machine and are not trusted.
  if (found.split("/").includes("..")) throw unsafePath(found);
  if (found === path) {
    const isDirectory = statSync(target, { throwIfNoEntry: false })?.isDirectory() === true;
    return isDirectory || target.endsWith("/") ? join(target, basename(path)) : target;
  }
  const above = path === "" ? "" : dirname(path);
  return join(target, above === "" || above === "." ? found : found.slice(above.length));
}

function checkWhole(path: string, bytes: number, sizeBytes: number): void {
  if (bytes === sizeBytes) return;
  const sentence = `received only ${bytes} of ${sizeBytes} bytes of ${path}`;
  throw nlFailure("output_incomplete", sentence, "try again");
}

const notOneFile = (path: string): NlFailure =>
  nlFailure(
    "invalid_argument",
    `${path || "the selection"} is not a single file`,
    "specify a destination directory",
  );

const otherCopy = (path: string): NlFailure =>
  nlFailure("refused", `another copy has started to write ${path}`, "use another destination");

const unsafePath = (path: string): NlFailure =>
  nlFailure(
    "refused",
    `${path} would be written outside the destination directory`,
    "to list the artifacts: nl cp --ls",
  );

export const noArtifacts = (subject = "the job has no"): NlFailure =>
  nlFailure(
    "not_found",
    `${subject} artifacts`,
    "to keep files, write them to $NL_OUTPUTS in a job with --outputs required",
  );
