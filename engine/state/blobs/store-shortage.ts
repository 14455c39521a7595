import { V1_LEVEL } from "../../model/feature-level.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { list, number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** What the lack of space on one node has cost. */
export type StoreShortage = RecordOf<typeof FIELDS>;

const FIELDS = {
  id: word<NodeId>(),
  /** The users whose needed data keeps the store over its limit. */
  heldBack: list(word()),
  /** The last copies that the node has given up since it joined. */
  deletedCount: number(),
  deletedBytes: number(),
  /** When it last gave one up; 0 = never. */
  deletedAt: number<UnixMillis>(),
};

export const STORE_SHORTAGE = recordKind<StoreShortage>({
  name: "store-shortage",
  number: 86,
  level: V1_LEVEL,
  deletion: "by-command",
  isRestored: false,
  fields: FIELDS,
});

export const storeShortage = (view: ClusterView, id: NodeId): StoreShortage =>
  view.records(STORE_SHORTAGE).get(id) ?? {
    id,
    heldBack: [],
    deletedCount: 0,
    deletedBytes: 0,
    deletedAt: 0 as UnixMillis,
  };
