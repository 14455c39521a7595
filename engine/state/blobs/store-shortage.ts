import { V1_LEVEL } from "../../model/feature-level.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import { list, number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** What the lack of space on one node has cost. */
export type StoreShortage = {
  readonly id: NodeId;
  /** The users whose needed data keeps the store over its limit. */
  readonly heldBack: readonly string[];
  /** The last copies that the node has given up since it joined. */
  readonly deletedCount: number;
  readonly deletedBytes: number;
  /** When it last gave one up; 0 = never. */
  readonly deletedAt: UnixMillis;
};

export const STORE_SHORTAGE = recordKind<StoreShortage>({
  name: "store-shortage",
  number: 86,
  level: V1_LEVEL,
  deletion: "by-command",
  isRestored: false,
  fields: {
    id: word(),
    heldBack: list(word()),
    deletedCount: number(),
    deletedBytes: number(),
    deletedAt: number(),
  },
});

export const storeShortage = (view: ClusterView, id: NodeId): StoreShortage =>
  view.records(STORE_SHORTAGE).get(id) ?? {
    id,
    heldBack: [],
    deletedCount: 0,
    deletedBytes: 0,
    deletedAt: 0 as UnixMillis,
  };
