import { err, ok, type Result } from "../../lib/result.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import {
  ITEM_BYTES_MAX,
  ITEMS_FROM_BYTES_MAX,
  ITEMS_FROM_COUNT_MAX,
} from "../../model/job-fields/items-from.ts";
import type { ResultFile } from "../../platform/result-reader.ts";

const encoder = new TextEncoder();

/**
 * The items in a result file. A string is passed as it is, and any other value as JSON. The error
 * continues "the result of JOB".
 */
export function parseItems(file: ResultFile): Result<readonly string[], string> {
  if (file.kind === "missing") return err("is missing: the job did not write its result file");
  if (file.kind === "too-large") {
    const limit = `${ITEMS_FROM_BYTES_MAX / 1024} KiB`;
    return err(`has ${file.sizeBytes} bytes, and the limit is ${limit}: list fewer, larger parts`);
  }
  let list: unknown;
  try {
    list = parseExactJson(file.bytes);
  } catch {
    return err('is not valid JSON: write a list such as ["a", "b"]');
  }
  if (!Array.isArray(list))
    return err('is not a JSON list: write one such as ["a", "b"], or use format: lines');
  if (list.length > ITEMS_FROM_COUNT_MAX) {
    const size = `has ${list.length} items, and the limit is ${ITEMS_FROM_COUNT_MAX}`;
    return err(`${size}: list fewer, larger parts`);
  }
  const items = list.map((item) => (typeof item === "string" ? item : JSON.stringify(item)));
  const wrong = items.findIndex((item) => !isPassable(item));
  if (wrong < 0) return ok(items);
  const rule = `at most ${ITEM_BYTES_MAX / 1024} KiB of valid Unicode without NUL`;
  return err(`has an item at index ${wrong} that is not ${rule}`);
}

const isPassable = (item: string): boolean =>
  !item.includes("\0") && item.isWellFormed() && encoder.encode(item).length <= ITEM_BYTES_MAX;
