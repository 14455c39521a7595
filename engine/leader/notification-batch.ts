import type { Topic } from "../model/notifications/topic.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { Notification, NotificationContent } from "../state/notifications/notification.ts";
import { targetSecrets } from "./notification-message.ts";

/** A notification that has not been delivered yet, decoded. */
export type Pending = Pick<Notification, "id" | "endedAt"> & {
  readonly content: NotificationContent;
  readonly receiver: string;
  readonly topic: Topic;
};

/** Notifications for one receiver, oldest first. */
export type Batch = readonly [Pending, ...Pending[]];

const NOTIFICATIONS_PER_REQUEST = 100;

/** The next request to a webhook or command. What does not fit is left for a later one. */
export function requestBatch(view: ClusterView, [first, ...others]: Batch): Batch {
  const joining = others.values().filter(
    ({ content }) =>
      content.subject.kind === first.content.subject.kind &&
      hasSameOptions(content, first.content) &&
      // Access to a secret also depends on when the job was submitted.
      targetSecrets(view, content).ok === targetSecrets(view, first.content).ok,
  );
  return [first, ...joining.take(NOTIFICATIONS_PER_REQUEST - 1)];
}

export const hasSameOptions = (
  { target: a }: NotificationContent,
  { target: b }: NotificationContent,
): boolean => a.format === b.format && a.stderr === b.stderr && a.output === b.output;
