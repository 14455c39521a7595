import { isUtf8 } from "node:buffer";
import { encodeLossless } from "../../engine/lib/text/escaped-bytes.ts";
import { ITEM_BYTES_MAX, ITEMS_BLOB_BYTES_MAX } from "../../engine/model/job-fields/items-from.ts";
import { ARRAY_COUNT_MAX } from "../../engine/model/job-spec.ts";
import { inputText } from "../cli/input/input-text.ts";
import { readUpTo } from "../cli/input/read-up-to.ts";
import { type NlFailure, nlFailure } from "../cli/nl-failure.ts";

/** Items as they are stored: each followed by NUL. One buffer is far smaller than many strings. */
export type ItemList = { readonly bytes: Buffer; readonly count: number };

type Options = { readonly name: string; readonly endsWithNul: boolean; readonly countMax?: number };

const NEWLINE = 10;
const SPLIT_HINT = "split the list, for example with split -l, and run one array for each part";

export const createItemList = (items: readonly string[]): ItemList => ({
  bytes: Buffer.from(items.map((item) => `${item}\0`).join("")),
  count: items.length,
});

/** One item per line, or per NUL. No item is trimmed or skipped, as in GNU parallel. */
export async function readItems(
  input: AsyncIterable<Uint8Array>,
  { name, endsWithNul, countMax = ARRAY_COUNT_MAX }: Options,
): Promise<ItemList> {
  const separator = endsWithNul ? 0 : NEWLINE;
  const written = await readAll(input, name);
  const bytes = terminated(endsWithNul ? written : withUnixLines(written, name), separator);
  // UTF-16 can grow when it is converted.
  checkSize(bytes.length - 1, name);
  let count = 0;
  for (let start = 0; start < bytes.length; count++) {
    if (count === countMax) throw tooLarge(`${name} has more than ${countMax} items`);
    const end = bytes.indexOf(separator, start);
    checkItem(
      bytes.subarray(start, end),
      `${endsWithNul ? "item" : "line"} ${count + 1} of ${name}`,
    );
    bytes[end] = 0;
    start = end + 1;
  }
  return { bytes, count };
}

export async function readAll(input: AsyncIterable<Uint8Array>, name: string): Promise<Buffer> {
  const bytes = await readUpTo(input, ITEMS_BLOB_BYTES_MAX - 1);
  checkSize(bytes.length, name);
  return bytes;
}

function checkSize(sizeBytes: number, name: string): void {
  if (sizeBytes < ITEMS_BLOB_BYTES_MAX) return;
  throw tooLarge(`${name} is larger than ${ITEMS_BLOB_BYTES_MAX / 1024 ** 2} MiB`);
}

/** Converts a list that was saved on Windows or by a spreadsheet. */
function withUnixLines(written: Buffer, name: string): Buffer {
  const bytes = encodeLossless(inputText(written));
  if (!bytes.includes("\r")) return bytes;
  // Latin-1 keeps every byte.
  const text = bytes.toString("latin1");
  if (!/(?<!\r)\n/.test(text)) {
    return Buffer.from(text.replace(text.includes("\n") ? /\r\n/g : /\r/g, "\n"), "latin1");
  }
  const end = text.indexOf("\r\n");
  if (end < 0) return bytes;
  const line = text.slice(0, end).split("\n").length;
  throw nlFailure(
    "invalid_argument",
    `line ${line} of ${name} ends with a carriage return, unlike other lines`,
    "convert the list with dos2unix; if it is part of the item, use nl map -0",
  );
}

/** Adds the separator after the last item if it is missing. */
const terminated = (bytes: Buffer, separator: number): Buffer =>
  (bytes.at(-1) ?? separator) === separator ? bytes : Buffer.concat([bytes, Buffer.of(separator)]);

function checkItem(item: Buffer, where: string): void {
  const invalid = (problem: string, hint: string) =>
    nlFailure("invalid_argument", `${where} ${problem}`, hint);
  if (item.includes(0)) throw invalid("contains NUL", "if NUL separates the items, use nl map -0");
  if (item.length > ITEM_BYTES_MAX) {
    throw invalid(`is longer than ${ITEM_BYTES_MAX / 1024} KiB`, "pass a file name instead");
  }
  if (!isUtf8(item)) {
    throw invalid("is not valid UTF-8", "convert the text with iconv, or file names with convmv");
  }
}

export const tooLarge = (problem: string): NlFailure => nlFailure("too_large", problem, SPLIT_HINT);
