import { EXCERPT_LINES_MAX, NOTIFY_MAX } from "../../../engine/documents/jobs/relation-rules.ts";
import { isListed } from "../../../engine/model/notifications/notification-settings.ts";
import { MAILTO, parseReceiver } from "../../../engine/model/notifications/receiver.ts";

/** The `notify` for a value of MAILTO. Empty unless the cluster can deliver to every address. */
export function mailTargets(value: string, domains: readonly string[]): readonly object[] {
  const all = [...new Set(value.split(",").map((address) => MAILTO + address.trim()))];
  const isDeliverable = all
    .map(parseReceiver)
    .every((one) => one?.kind === "mail" && isListed(domains, one.domain));
  if (!isDeliverable || all.length > NOTIFY_MAX) return [];
  return all.map((to) => ({ to, output: EXCERPT_LINES_MAX }));
}
