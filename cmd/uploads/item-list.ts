import { isUtf8 } from "node:buffer";
import { nlError } from "../../engine/model/error-code.ts";
import { ITEM_BYTES_MAX, ITEMS_BLOB_BYTES_MAX } from "../../engine/model/job-fields/items-from.ts";
import { ARRAY_COUNT_MAX } from "../../engine/model/job-spec.ts";
import { NlFailure } from "../cli/nl-failure.ts";

/** Items as they are stored: each followed by NUL. One buffer is far smaller than many strings. */
export type ItemList = { readonly bytes: Buffer; readonly count: number };

const NEWLINE = 10;
const SPLIT_HINT = "split the list, for example with split -l, and run one array for each part";

export const listOf = (items: readonly string[]): ItemList => ({
  bytes: Buffer.from(items.map((item) => `${item}\0`).join("")),
  count: items.length,
});

/** One item per line, or per NUL. Nothing is trimmed or skipped, as in GNU parallel. */
export async function readItems(
  input: AsyncIterable<Uint8Array>,
  { name, endsWithNul }: { readonly name: string; readonly endsWithNul: boolean },
): Promise<ItemList> {
  const separator = endsWithNul ? 0 : NEWLINE;
  const bytes = await readAll(input, separator, name);
  let count = 0;
  for (let start = 0; start < bytes.length; count++) {
    if (count === ARRAY_COUNT_MAX) throw tooLarge(`${name} has more than ${ARRAY_COUNT_MAX} items`);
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

/** Adds the separator after the last item if it is missing. */
async function readAll(
  input: AsyncIterable<Uint8Array>,
  separator: number,
  name: string,
): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  let size = 0;
  let last = separator;
  for await (const part of input) {
    size += part.length;
    if (size >= ITEMS_BLOB_BYTES_MAX) {
      throw tooLarge(`${name} is larger than ${ITEMS_BLOB_BYTES_MAX / 1024 ** 2} MiB`);
    }
    parts.push(part);
    last = part.at(-1) ?? last;
  }
  return Buffer.concat(last === separator ? parts : [...parts, Buffer.of(separator)]);
}

function checkItem(item: Buffer, where: string): void {
  const invalid = (problem: string, hint: string) =>
    new NlFailure(nlError("invalid_argument", `${where} ${problem}`, hint));
  if (item.includes(0)) throw invalid("contains NUL", "if NUL separates the items, use nl map -0");
  if (item.length > ITEM_BYTES_MAX) {
    throw invalid(`is longer than ${ITEM_BYTES_MAX / 1024} KiB`, "pass a file name instead");
  }
  if (!isUtf8(item)) {
    throw invalid("is not valid UTF-8", "convert the text with iconv, or file names with convmv");
  }
}

const tooLarge = (problem: string): NlFailure =>
  new NlFailure(nlError("too_large", problem, SPLIT_HINT));
