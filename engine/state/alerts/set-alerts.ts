import { OUTCOMES_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import { ALERT_KINDS, type AlertKind } from "../../model/schedule.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { type LogCommand, summarize } from "../log-command.ts";
import { addAlertNotifications } from "../notifications/add-notifications.ts";
import { parseEnum } from "../parse-enum.ts";
import { SCHEDULE, type Schedule } from "../schedules/schedule.ts";
import { changeAlert } from "./change-alert.ts";
import { type ExaminedDeadline, healthOf, SCHEDULE_HEALTH } from "./schedule-health.ts";

/** Stores what the leader has decided about alerts, and queues the messages. */
type SetAlerts = {
  readonly kind: "set-alerts";
  readonly reviews: readonly AlertReview[];
  /** The last entry that the leader had applied. */
  readonly seenIndex: number;
};

export type AlertReview = {
  readonly name: string;
  /** As the leader saw them. If either has changed, the review is out of date or a repetition. */
  readonly revision: number;
  readonly reviewedIndex: number;
  readonly changes: readonly AlertChange[];
  readonly deadline: ExaminedDeadline | undefined;
};

export type AlertChange = {
  readonly kind: AlertKind;
  readonly state: (typeof STATES)[number];
  readonly detail: string;
  /** The failed job that begins the alert, or empty. */
  readonly jobId: string;
};

const STATES = ["firing", "resolved", "reminded"] as const;

export const SET_ALERTS: LogCommand<SetAlerts, "setAlerts"> = {
  kind: "set-alerts",
  level: OUTCOMES_LEVEL,
  decode: ({ reviews, seenIndex }) => ({
    kind: "set-alerts",
    seenIndex,
    reviews: reviews.map((review) => ({
      ...review,
      changes: review.changes.map((one) => ({
        ...one,
        kind: parseEnum(ALERT_KINDS, one.kind),
        state: parseEnum(STATES, one.state),
      })),
    })),
  }),
  describe: ({ reviews }) =>
    `set the alerts of schedules ${summarize(reviews, ({ name }) => name)}`,
  apply: applySetAlerts,
};

function applySetAlerts(applying: Applying, { reviews, seenIndex }: SetAlerts): Outcome {
  const { state, at } = applying;
  for (const { name, revision, reviewedIndex, changes, deadline } of reviews) {
    const schedule = state.records(SCHEDULE).get(name);
    const health = healthOf(state, name, at);
    if (schedule?.revision !== revision || (health.reviewedIndex ?? 0) !== reviewedIndex) continue;
    applying.put(SCHEDULE_HEALTH, {
      ...health,
      reviewedIndex: seenIndex,
      deadline: deadline ?? health.deadline,
      remindedAt: changes.some((one) => one.state === "reminded") ? at : health.remindedAt,
    });
    for (const change of changes) applyAlertChange(applying, schedule, change);
  }
  return applying.done();
}

export function applyAlertChange(
  applying: Applying,
  schedule: Schedule,
  { kind, state, detail, jobId }: AlertChange,
): void {
  const active = healthOf(applying.state, schedule.id, applying.at).alerts.find(
    (one) => one.kind === kind,
  );
  const event = { kind, since: active?.since ?? applying.at, detail, schedule: schedule.id };
  const cause = applying.state.jobs.get(jobId as JobId);
  if (state === "reminded")
    addAlertNotifications(applying, schedule, { ...event, state: "firing" });
  else changeAlert(applying, schedule, { ...event, state, ...(cause && { cause }) });
}
