import { EVENTS_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import type { NodeAlert } from "../../model/notifications/notification-subject.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { group, list, number, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

type FiringAlert = Pick<NodeAlert, "kind" | "detail" | "since">;

/** What leaders have reported about a node, so that the next one does not repeat it. */
export type NodeHealth = RecordOf<typeof FIELDS>;

const FIELDS = {
  id: word<NodeId>(),
  status: word(),
  alerts: list(group<FiringAlert>({ kind: word(), detail: text(), since: number() })),
};

/** One for each node that is not temporary. The event of the node's removal deletes it. */
export const NODE_HEALTH = recordKind<NodeHealth>({
  name: "node-health",
  number: 187,
  level: EVENTS_LEVEL,
  deletion: "by-command",
  // The restored cluster resolves the alerts that the receiver has got.
  isRestored: true,
  fields: FIELDS,
});
