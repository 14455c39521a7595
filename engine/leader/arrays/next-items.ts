import { err, ok, type Result } from "../../lib/result.ts";
import { ITEM_BYTES_MAX, ITEMS_BLOB_BYTES_MAX } from "../../model/job-fields/items-from.ts";
import type { ArraySpec } from "../../model/job-spec.ts";
import type { BlobPart } from "../../platform/result-reader.ts";
import type { ItemBuffer } from "../../state/arrays/item-buffer.ts";

/** Limits of one log entry. The bytes always suffice for one item. */
const CHUNK_BYTES_MAX = 128 * 1024;
const CHUNK_ITEMS_MAX = 1_024;

type Cursor = Pick<ItemBuffer, "nextOffset" | "nextIndex">;
export type NextItems = Cursor & { readonly items: readonly string[] };

/** A byte order mark is part of the item. */
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Parses the part of a blob that starts at the cursor. The error continues "the list of items". */
export function nextItems(
  { data, totalBytes }: BlobPart,
  cursor: Cursor,
  { count, only }: Pick<ArraySpec, "count" | "only">,
): Result<NextItems, string> {
  if (totalBytes > ITEMS_BLOB_BYTES_MAX) {
    return err(`is larger than ${ITEMS_BLOB_BYTES_MAX / 1024 ** 2} MiB`);
  }
  const chunk = data.subarray(0, CHUNK_BYTES_MAX);
  const wanted = only.length === 0 ? null : new Set(only);
  const items: string[] = [];
  let [start, index] = [0, cursor.nextIndex];
  for (; index < count && items.length < CHUNK_ITEMS_MAX; index++) {
    const end = chunk.indexOf(0, start);
    if (end < 0 && start > 0) break;
    const item = itemIn(chunk, { start, end, index });
    if (!item.ok) return item;
    if (wanted?.has(index) !== false) items.push(item.value);
    start = end + 1;
  }
  const next = { items, nextOffset: cursor.nextOffset + start, nextIndex: index };
  return withCountChecked(next, { count, totalBytes });
}

/** The blob must end exactly after the last item. */
function withCountChecked(
  next: NextItems,
  { count, totalBytes }: { readonly count: number; readonly totalBytes: number },
): Result<NextItems, string> {
  const isLast = next.nextIndex === count;
  if (isLast === (next.nextOffset === totalBytes)) return ok(next);
  return err(`has ${isLast ? "more" : "fewer"} items than count, which is ${count}`);
}

type Span = { readonly start: number; readonly end: number; readonly index: number };

function itemIn(chunk: Uint8Array, { start, end, index }: Span): Result<string, string> {
  if ((end < 0 ? chunk.length : end) - start > ITEM_BYTES_MAX) {
    return err(`has more than ${ITEM_BYTES_MAX / 1024} KiB at index ${index}`);
  }
  if (end < 0) return err(`has no NUL after the item at index ${index}`);
  try {
    return ok(decoder.decode(chunk.subarray(start, end)));
  } catch {
    return err(`is not valid UTF-8 at index ${index}`);
  }
}
