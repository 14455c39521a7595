import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { type LogCommand, summarize } from "../log-command.ts";
import { NOTIFICATION } from "./notification.ts";
import { type MailNote, recordMail } from "./sent-mail.ts";

type DropNotifications = {
  readonly kind: "drop-notices";
  readonly ids: readonly string[];
  /** The email that has delivered them. */
  readonly mail?: MailNote | undefined;
};

export const DROP_NOTIFICATIONS: LogCommand<DropNotifications, "dropNotices"> = {
  kind: "drop-notices",
  level: 3,
  encode: ({ ids, mail }) => ({ ids, mail }),
  describe: ({ ids }) => `drop notifications ${summarize(ids, String)}`,
  apply: applyDropNotifications,
};

/** Removes notifications that were delivered, or that cannot be delivered. */
function applyDropNotifications(applying: Applying, { ids, mail }: DropNotifications): Outcome {
  const [first] = ids;
  if (mail !== undefined && first !== undefined) recordMail(applying, first, mail);
  for (const id of ids) applying.remove(NOTIFICATION, id);
  return applying.done();
}
