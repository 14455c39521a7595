import type { JobId } from "../../../model/ids.ts";
import { SENDMAIL } from "../../../model/notifications/account-mail.ts";
import type { Applying } from "../../../state/applying.ts";
import {
  addNotification,
  defaultRoutes,
  type Route,
} from "../../../state/notifications/add-notifications.ts";
import { receiverId } from "../../../state/notifications/failing-receiver.ts";
import {
  NOTIFICATION,
  type NotificationContent,
  storedContent,
} from "../../../state/notifications/notification.ts";
import { claimAccountMail } from "./account-mail.ts";

/**
 * Copies what a dead receiver has to report about schedules to the owner's default receivers, or else to
 * the Unix account. The dead receiver is still retried.
 */
export function forwardUndelivered(applying: Applying, receiver: string): void {
  for (const notification of [...applying.state.records(NOTIFICATION).values()]) {
    const content = storedContent(notification);
    if (!content || content.isForwarded || !needsAttention(content)) continue;
    if (receiverId(content.principal, content.target) !== receiver) continue;
    const forwarded = { ...content, isForwarded: true };
    applying.put(NOTIFICATION, { ...notification, content: JSON.stringify(forwarded) });
    // Two dead receivers of one event give the same ids.
    const event = notification.id.replace(/\/\d+$/, "");
    for (const [i, route] of substitutes(applying, content).entries()) {
      const copy = JSON.stringify({ ...forwarded, ...route });
      addNotification(applying, { ...notification, id: `${event}/default-${i}`, content: copy });
    }
  }
}

function needsAttention({ subject, target }: NotificationContent): boolean {
  if (subject.kind === "node" || target.to.startsWith(SENDMAIL)) return false;
  if (subject.kind === "alert") return true;
  return subject.job.scheduled !== null && subject.job.state !== "completed";
}

function substitutes(applying: Applying, content: NotificationContent): readonly Route[] {
  const { principal, target, subject, submittedIndex } = content;
  const defaults = defaultRoutes(applying.state, principal, []);
  const others = defaults.filter((route) => route.target.to !== target.to);
  // The other default receivers have their own copies.
  if (others.length > 0) return others.length < defaults.length ? [] : others;
  const job = applying.state.jobs.get((subject.job?.id ?? "") as JobId);
  const account = job && subject.kind !== "approval" && claimAccountMail(applying, job);
  return account ? [{ submittedIndex, target: account }] : [];
}
