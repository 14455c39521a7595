const BLOCK_BYTES = 512;
const NAME_BYTES_MAX = 100;
/** A size of 8 GiB or more is written in base 256, as GNU tar does. */
const OCTAL_SIZE_MAX = 8 ** 11 - 1;
export const BASE_256_MARK = 0x80;

/** The metadata of a tar (POSIX pax) entry. The same files always produce the same bytes. */
export type TarEntry = {
  /** A trailing slash makes it a directory. */
  readonly name: string;
  readonly link: string;
  readonly size: number;
  readonly isExecutable: boolean;
  readonly modifiedMillis: number;
};

/** The header before a file's content, with a pax record for names that do not fit in it. */
export function* tarHeader(entry: TarEntry): Generator<Uint8Array> {
  yield* longNames(entry);
  yield header(entry);
}

/** The length of `tarHeader`, without building it. */
export const headerBytes = (entry: TarEntry): number =>
  longNames(entry).reduce((sum, { length }) => sum + length, BLOCK_BYTES);

/** The padding after a file's content. */
export const paddingAfter = (bytes: number): number => padded(bytes) - bytes;

export const TAR_END_BYTES = 2 * BLOCK_BYTES;

function* longNames({ name, link }: TarEntry): Generator<Uint8Array> {
  const records = [
    ...(Buffer.byteLength(name) > NAME_BYTES_MAX ? [paxRecord("path", name)] : []),
    ...(Buffer.byteLength(link) > NAME_BYTES_MAX ? [paxRecord("linkpath", link)] : []),
  ];
  if (records.length === 0) return;
  const content = Buffer.concat(records);
  const record = { name: "pax", link: "", isExecutable: false, modifiedMillis: 0 };
  yield header({ ...record, size: content.length }, "x");
  yield Buffer.concat([content, Buffer.alloc(padded(content.length) - content.length)]);
}

/** `<length of all> <key>=<value>\n`: the length counts its own digits. */
function paxRecord(key: string, value: string): Buffer {
  const rest = Buffer.from(` ${key}=${value}\n`);
  let length = rest.length;
  while (length !== rest.length + `${length}`.length) length = rest.length + `${length}`.length;
  return Buffer.concat([Buffer.from(`${length}`), rest]);
}

function header(entry: TarEntry, type = typeOf(entry)): Uint8Array {
  const { name, link, size, isExecutable, modifiedMillis } = entry;
  const block = Buffer.alloc(BLOCK_BYTES);
  const octal = (value: number, at: number, length: number): void => {
    block.write(value.toString(8).padStart(length - 1, "0"), at, "latin1");
  };
  Buffer.from(name).copy(block, 0, 0, NAME_BYTES_MAX);
  octal(isExecutable ? 0o755 : 0o644, 100, 8);
  octal(0, 108, 8);
  octal(0, 116, 8);
  if (size <= OCTAL_SIZE_MAX) octal(size, 124, 12);
  else block.fill(BASE_256_MARK, 124, 125).writeBigUInt64BE(BigInt(size), 128);
  octal(Math.max(0, Math.floor(modifiedMillis / 1000)), 136, 12);
  block.write("        ", 148, "latin1");
  block.write(type, 156, "latin1");
  Buffer.from(link).copy(block, 157, 0, NAME_BYTES_MAX);
  block.write("ustar\u000000", 257, "latin1");
  let sum = 0;
  // `reduce` would take most of the time of a header.
  for (let at = 0; at < BLOCK_BYTES; at++) sum += block[at] ?? 0;
  block.write(`${sum.toString(8).padStart(6, "0")}\0 `, 148, "latin1");
  return block;
}

function typeOf({ name, link }: TarEntry): string {
  if (link !== "") return "2";
  return name.endsWith("/") ? "5" : "0";
}

const padded = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;

export const GZIP_MAGIC_BYTES = 3;

/** Detects gzip from the first bytes of an upload. */
export const isGzip = (start: Uint8Array): boolean =>
  start[0] === 0x1f && start[1] === 0x8b && start[2] === 0x08;

export const isZlibError = (error: unknown): error is Error =>
  error instanceof Error && "code" in error && String(error.code).startsWith("Z_");
