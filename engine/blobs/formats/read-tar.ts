import { BASE_256_MARK } from "../../lib/files/tar-header.ts";

export type TarMember = {
  readonly kind: "file" | "directory" | "symlink" | "hard-link" | "special";
  readonly name: Buffer;
  /** The target of a link. */
  readonly target: Buffer;
  readonly mode: number;
  readonly modifiedSeconds: number;
  readonly sizeBytes: number;
  /** Must be read to its end before the next member, or not at all. */
  readonly content: () => AsyncGenerator<Buffer>;
};

/** The message says what is wrong with the archive. */
export class TarError extends Error {}

const BLOCK_BYTES = 512;
const ZEROS = Buffer.alloc(BLOCK_BYTES);
/** Size limit of a pax header or a GNU long name, which are held in memory. */
const METADATA_BYTES_MAX = 1024 * 1024;

const KINDS: Readonly<Record<string, TarMember["kind"]>> = {
  "\0": "file",
  "0": "file",
  "7": "file",
  "1": "hard-link",
  "2": "symlink",
  "5": "directory",
};

/** Pax keywords, with one character for each byte of their values. */
type Overrides = Map<string, string>;

/**
 * Reads the members of a ustar, pax or GNU archive. Continues after an end-of-archive marker,
 * like `tar --ignore-zeros`, so that concatenated archives lose nothing. Throws `TarError` if the
 * archive is malformed. Returns the number of bytes after the last member.
 */
export async function* readTar(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<TarMember, number> {
  const input = new Input(chunks[Symbol.asyncIterator]());
  let overrides: Overrides = new Map();
  let isAfterEnd = false;
  let end = 0;
  while (await input.hasMore()) {
    const header = await input.readUpTo(BLOCK_BYTES);
    if (!isHeader(header)) {
      // What follows the marker is only padding, whatever it holds.
      isAfterEnd ||= header.equals(ZEROS);
      if (isAfterEnd) continue;
      throw new TarError("it is not a tar or tar.gz archive, or it is damaged");
    }
    isAfterEnd = false;
    const type = header.toString("latin1", 156, 157);
    if ("xgLKV".includes(type)) {
      await readMetadata(input, header, overrides);
      continue;
    }
    const member = memberOf(header, overrides);
    overrides = new Map();
    end = input.position + padded(member.sizeBytes);
    yield { ...member, content: () => input.chunks(member.sizeBytes) };
    await input.skip(end - input.position);
  }
  return input.position - end;
}

function isHeader(block: Buffer): boolean {
  if (block.length < BLOCK_BYTES || block.equals(ZEROS)) return false;
  let sum = 0;
  for (let i = 0; i < BLOCK_BYTES; i++) sum += i >= 148 && i < 156 ? 0x20 : (block[i] ?? 0);
  return sum === numberAt(block, 148, 8);
}

async function readMetadata(input: Input, header: Buffer, overrides: Overrides): Promise<void> {
  const size = checkedSize(numberAt(header, 124, 12));
  if (size > METADATA_BYTES_MAX) throw new TarError("an extended header is too large");
  const data = Buffer.concat(await Array.fromAsync(input.chunks(padded(size)))).subarray(0, size);
  const type = header.toString("latin1", 156, 157);
  if (type === "L") overrides.set("path", textAt(data, 0, size));
  if (type === "K") overrides.set("linkpath", textAt(data, 0, size));
  if (type === "x") readPaxRecords(data.toString("latin1"), overrides);
}

/** Each is `<length of the record> <keyword>=<value>\n`. */
function readPaxRecords(text: string, overrides: Overrides): void {
  for (let start = 0; start < text.length;) {
    const length = Number.parseInt(text.slice(start, start + 20), 10);
    const record = /^\d+ ([^=]+)=(.*)\n$/s.exec(text.slice(start, start + length));
    if (record === null) throw new TarError("an extended header is damaged");
    const [, keyword = "", value = ""] = record;
    if (keyword.startsWith("GNU.sparse.")) overrides.set("sparse", "");
    if (["path", "linkpath", "size", "mtime"].includes(keyword)) overrides.set(keyword, value);
    start += length;
  }
}

function memberOf(header: Buffer, overrides: Overrides): Omit<TarMember, "content"> {
  const name = overrides.get("path") ?? entryName(header);
  const declared = KINDS[header.toString("latin1", 156, 157)] ?? "special";
  const kind = declared === "file" && name.endsWith("/") ? "directory" : declared;
  const size = Number(overrides.get("size") ?? numberAt(header, 124, 12));
  const modified = Number(overrides.get("mtime") ?? numberAt(header, 136, 12));
  return {
    kind: overrides.has("sparse") ? "special" : kind,
    name: Buffer.from(name, "latin1"),
    target: Buffer.from(overrides.get("linkpath") ?? textAt(header, 157, 100), "latin1"),
    mode: numberAt(header, 100, 8) & 0o777,
    modifiedSeconds: modified >= 0 && modified < 2 ** 33 ? modified : 0,
    sizeBytes: declared === "file" ? checkedSize(size) : 0,
  };
}

function entryName(header: Buffer): string {
  const isUstar = header.toString("latin1", 257, 263) === "ustar\0";
  const prefix = isUstar ? textAt(header, 345, 155) : "";
  return prefix === "" ? textAt(header, 0, 100) : `${prefix}/${textAt(header, 0, 100)}`;
}

function checkedSize(size: number): number {
  if (Number.isSafeInteger(size) && size >= 0) return size;
  throw new TarError("the size of an entry is invalid");
}

/** A field of a header: octal, or base 256 if the first bit is set. */
function numberAt(header: Buffer, start: number, length: number): number {
  const field = header.subarray(start, start + length);
  if ((field[0] ?? 0) < BASE_256_MARK) {
    return Number.parseInt(field.toString("latin1").split("\0", 1)[0]?.trim() || "0", 8);
  }
  return field.reduce((value, byte, i) => value * 256 + (i === 0 ? byte & 0x7f : byte), 0);
}

const textAt = (bytes: Buffer, start: number, length: number): string =>
  bytes.toString("latin1", start, start + length).split("\0", 1)[0] ?? "";

const padded = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;

/** Chunks of any size, read by byte counts. */
class Input {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #rest: Buffer = Buffer.alloc(0);
  position = 0;

  constructor(chunks: AsyncIterator<Uint8Array>) {
    this.#chunks = chunks;
  }

  async hasMore(): Promise<boolean> {
    while (this.#rest.length === 0) {
      const { done, value } = await this.#chunks.next();
      if (done) return false;
      this.#rest = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    }
    return true;
  }

  /** Fewer bytes only at the end. */
  async readUpTo(bytes: number): Promise<Buffer> {
    const end = this.position + bytes;
    const chunks: Buffer[] = [];
    while (this.position < end && (await this.hasMore())) chunks.push(this.#take(end));
    return Buffer.concat(chunks);
  }

  async *chunks(bytes: number): AsyncGenerator<Buffer> {
    const end = this.position + bytes;
    while (this.position < end) {
      if (!(await this.hasMore())) throw new TarError("the archive is truncated");
      yield this.#take(end);
    }
  }

  async skip(bytes: number): Promise<void> {
    for await (const _chunk of this.chunks(bytes));
  }

  #take(end: number): Buffer {
    const chunk = this.#rest.subarray(0, end - this.position);
    this.#rest = this.#rest.subarray(chunk.length);
    this.position += chunk.length;
    return chunk;
  }
}
