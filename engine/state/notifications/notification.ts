import { PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import type { Notify } from "../../model/job-spec.ts";
import type { Subject } from "../../model/notifications/notification-subject.ts";
import { later, number, text } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** A notification that has not been delivered yet. */
export type Notification = {
  /** `JOB/N`, `JOB/approval/N`, `SCHEDULE/INDEX/ALERT/N` or `NODE/INDEX/ALERT`; N counts receivers. */
  readonly id: string;
  /** Empty for an alert. */
  readonly jobId: JobId;
  readonly endedAt: UnixMillis;
  /** `NotificationContent` as JSON. Empty below `PIPELINES_LEVEL`: it is then read from the job. */
  readonly content: string;
};

/** Everything that a delivery needs, so that the job or schedule can be removed meanwhile. */
export type NotificationContent = {
  /** The owner of the job or schedule. */
  readonly principal: string;
  /** When the owner's access to the target's secret was checked: see `mayStillUse`. */
  readonly submittedIndex: Index;
  readonly target: Notify;
  readonly subject: Subject;
};

export const NOTIFICATION = recordKind<Notification>({
  name: "notice",
  number: 34,
  level: 3,
  deletion: "by-command",
  isRestored: false,
  fields: {
    id: text(),
    jobId: text(),
    endedAt: number(),
    content: later<string>(PIPELINES_LEVEL, "", text()),
  },
});

const parsed = new WeakMap<Notification, NotificationContent>();

/** Null for a notification that was created below `PIPELINES_LEVEL`. */
export function storedContent(notification: Notification): NotificationContent | null {
  if (notification.content === "") return null;
  // The cast is safe: only apply writes this field.
  const content =
    parsed.get(notification) ?? (JSON.parse(notification.content) as NotificationContent);
  parsed.set(notification, content);
  return content;
}
