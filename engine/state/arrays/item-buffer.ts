import { STORE_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { list, number, text } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/**
 * The next items of a running array with `items_hash`. Apply cannot read a blob, so the leader
 * copies it through the log in chunks (`feed-items`), and each new element takes its item from here.
 */
export type ItemBuffer = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** The array. */
  id: text<JobId>(),
  /** How many elements precede the one that gets `items[0]`. */
  first: number(),
  items: list(text()),
  /** Where reading continues: a byte of the blob, and the index of the item that starts there. */
  nextOffset: number(),
  nextIndex: number(),
};

export const ITEM_BUFFER = recordKind<ItemBuffer>({
  name: "item-buffer",
  number: 75,
  level: STORE_LEVEL,
  deletion: "by-command",
  isRestored: true,
  fields: FIELDS,
});
