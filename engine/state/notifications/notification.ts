import { PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import type { Notify } from "../../model/job-spec.ts";
import type { Subject } from "../../model/notifications/notification-subject.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { later, number, text } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** A notification that has not been delivered yet. */
export type Notification = RecordOf<typeof FIELDS>;

/** Everything that a delivery needs, so that the job or schedule can be removed meanwhile. */
export type NotificationContent = {
  /** The owner of the job or schedule. */
  readonly principal: string;
  /** When the owner's access to the target's secret was checked: see `mayStillUse`. */
  readonly submittedIndex: Index;
  readonly target: Notify;
  readonly subject: Subject;
  /** It has been copied for the substitutes of its dead receiver, or is such a copy. */
  readonly isForwarded?: boolean;
};

const FIELDS = {
  /** `JOB/N`, `JOB/approval/N`, `SCHEDULE/INDEX/ALERT/N` or `NODE/INDEX/ALERT`; N counts receivers. */
  id: text(),
  /** Empty for an alert. */
  jobId: text<JobId>(),
  endedAt: number<UnixMillis>(),
  /** `NotificationContent` as JSON. Empty below `PIPELINES_LEVEL`: it is then read from the job. */
  content: later<string>(PIPELINES_LEVEL, "", text()),
};

export const NOTIFICATION = recordKind<Notification>({
  name: "notice",
  number: 34,
  level: 3,
  deletion: "by-command",
  isRestored: false,
  fields: FIELDS,
});

const parsed = new WeakMap<Notification, NotificationContent>();

/** Null for a notification that was created below `PIPELINES_LEVEL`. */
export function storedContent(notification: Notification): NotificationContent | null {
  if (notification.content === "") return null;
  // The cast is safe: only apply writes this field.
  return parsed.getOrInsertComputed(
    notification,
    ({ content }) => JSON.parse(content) as NotificationContent,
  );
}
