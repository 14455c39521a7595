import { EVENTS_LEVEL } from "../../model/feature-level.ts";
import type { Applying } from "../applying.ts";
import { CLUSTER } from "../cluster/pause.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { addNodeNotification } from "../notifications/add-notifications.ts";
import { NOTIFICATION, storedContent } from "../notifications/notification.ts";
import { NODE_HEALTH } from "./node-health.ts";
import { NODE_RECEIVER, nodeReceiver } from "./node-receiver.ts";

type SetNodeReceiver = {
  readonly kind: "set-node-receiver";
  /** Empty removes the receiver. */
  readonly to: string;
  readonly format: string;
  readonly secret: string;
};

export const SET_NODE_RECEIVER: LogCommand<SetNodeReceiver, "setNodeReceiver"> = {
  kind: "set-node-receiver",
  level: EVENTS_LEVEL,
  // The URL may contain a token.
  describe: ({ to }) => `${to === "" ? "remove" : "set"} the receiver of node alerts`,
  apply: applySetNodeReceiver,
};

/** A changed receiver gets the alerts that are firing, and the previous one gets nothing more. */
function applySetNodeReceiver(
  applying: Applying,
  { to, format, secret }: SetNodeReceiver,
): Outcome {
  const { state, principal, index: setIndex } = applying;
  const before = nodeReceiver(state);
  if (to === "") applying.remove(NODE_RECEIVER, CLUSTER);
  else applying.put(NODE_RECEIVER, { id: CLUSTER, to, format, secret, principal, setIndex });
  const isSame = before?.to === to && before.format === format && before.secret === secret;
  if (isSame && before.principal === principal) return applying.done(true);
  for (const pending of [...state.records(NOTIFICATION).values()]) {
    if (storedContent(pending)?.subject.kind === "node") applying.remove(NOTIFICATION, pending.id);
  }
  for (const { id: node, alerts } of state.records(NODE_HEALTH).values()) {
    for (const { kind, detail, since } of alerts) {
      addNodeNotification(applying, { node, kind, state: "firing", detail, since });
    }
  }
  return applying.done();
}
