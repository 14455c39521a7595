import { STORE_LEVEL } from "../../model/feature-level.ts";
import type { AttemptId, NodeId } from "../../model/ids.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { group, list, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** Units of one resource. For GPUs, no ids means every GPU of the node's machine. */
export type Units = { readonly name: string; readonly ids: readonly string[] };

/** The units that a live attempt holds. It exists from the assignment until the attempt ends. */
export type Reservation = RecordOf<typeof FIELDS>;

const FIELDS = {
  id: word<AttemptId>(),
  nodeId: word<NodeId>(),
  units: list(group<Units>({ name: word(), ids: list(word()) })),
};

export const RESERVATION = recordKind<Reservation>({
  name: "reservation",
  number: 77,
  level: STORE_LEVEL,
  deletion: "by-command",
  isRestored: false,
  fields: FIELDS,
});
