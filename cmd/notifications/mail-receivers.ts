import { NOTIFY_MAX } from "../../engine/documents/jobs/relation-rules.ts";
import { isListed } from "../../engine/model/notifications/notification-settings.ts";
import { MAILTO, parseReceiver } from "../../engine/model/notifications/receiver.ts";

/** The receivers for addresses joined by commas. Empty unless the cluster can deliver to all. */
export function mailReceivers(addresses: string, domains: readonly string[]): readonly string[] {
  const all = [...new Set(addresses.split(",").map((address) => MAILTO + address.trim()))];
  const isDeliverable = all
    .map(parseReceiver)
    .every((one) => one?.kind === "mail" && isListed(domains, one.domain));
  return isDeliverable && all.length <= NOTIFY_MAX ? all : [];
}
