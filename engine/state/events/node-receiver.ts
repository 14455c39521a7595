import { EVENTS_LEVEL } from "../../model/feature-level.ts";
import type { Index } from "../../model/ids.ts";
import { CLUSTER } from "../cluster/pause.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { number, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

type NodeReceiver = RecordOf<typeof FIELDS>;

const FIELDS = {
  id: word(),
  /** As in `Notify`, but an absent format is empty. */
  to: text(),
  format: word(),
  secret: text(),
  /** The administrator that set it. Notifications are sent with this user's current rights. */
  principal: word(),
  setIndex: number<Index>(),
};

/** The receiver of the alerts of nodes. There is at most one. */
export const NODE_RECEIVER = recordKind<NodeReceiver>({
  name: "node-receiver",
  number: 188,
  level: EVENTS_LEVEL,
  deletion: "by-command",
  isRestored: true,
  fields: FIELDS,
});

export const nodeReceiver = (view: ClusterView): NodeReceiver | undefined =>
  view.records(NODE_RECEIVER).get(CLUSTER);
