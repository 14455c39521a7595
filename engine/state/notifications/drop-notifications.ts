import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { type LogCommand, summarize } from "../log-command.ts";
import { NOTIFICATION } from "./notification.ts";

type DropNotifications = { readonly kind: "drop-notices"; readonly ids: readonly string[] };

export const DROP_NOTIFICATIONS: LogCommand<DropNotifications, "dropNotices"> = {
  kind: "drop-notices",
  wireCase: "dropNotices",
  level: 3,
  describe: ({ ids }) => `drop notifications ${summarize(ids, String)}`,
  apply: applyDropNotifications,
};

/** Removes notifications that were delivered, or that cannot be delivered. */
function applyDropNotifications(applying: Applying, { ids }: DropNotifications): Outcome {
  for (const id of ids) applying.remove(NOTIFICATION, id);
  return applying.done();
}
