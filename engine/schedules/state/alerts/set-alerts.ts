import { EACH_TIME_LEVEL, OUTCOMES_LEVEL } from "../../../model/feature-level.ts";
import type { JobId } from "../../../model/ids.ts";
import type { Applying } from "../../../state/applying.ts";
import type { Outcome } from "../../../state/command.ts";
import { type LogCommand, summarize } from "../../../state/log-command.ts";
import { parseEnum } from "../../../state/parse-enum.ts";
import { ALERT_KINDS, type AlertKind } from "../../model/schedule.ts";
import { SCHEDULE, type Schedule } from "../schedule.ts";
import { addAlertNotifications } from "./alert-notifications.ts";
import {
  type ExaminedDeadline,
  healthOf,
  type NamedTimes,
  updateHealth,
} from "./schedule-health.ts";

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
  readonly stuck?: StuckReview | undefined;
};

/** The present cause of `stuck`, which sends no message, and what its messages stand for. */
export type StuckReview = { readonly detail: string; readonly named: readonly NamedTimes[] };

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
  for (const { name, revision, reviewedIndex, changes, deadline, stuck } of reviews) {
    const schedule = state.records(SCHEDULE).get(name);
    const health = healthOf(state, name, at);
    if (schedule?.revision !== revision || (health.reviewedIndex ?? 0) !== reviewedIndex) continue;
    updateHealth(applying, schedule, {
      reviewedIndex: seenIndex,
      deadline: deadline ?? health.deadline,
      remindedAt: changes.some((one) => one.state === "reminded") ? at : health.remindedAt,
    });
    for (const change of changes) applyAlertChange(applying, schedule, change);
    storeStuck(applying, schedule, stuck);
  }
  return applying.done();
}

function storeStuck(applying: Applying, schedule: Schedule, stuck: StuckReview | undefined): void {
  if (stuck === undefined || applying.state.featureLevel < EACH_TIME_LEVEL) return;
  const { detail, named } = stuck;
  const alerts = healthOf(applying.state, schedule.id, applying.at)
    .alerts.map((one) => (one.kind === "stuck" ? { ...one, detail } : one))
    // A further message has moved it to the end.
    .sort((a, b) => a.since - b.since);
  updateHealth(applying, schedule, { alerts, named });
}

/** The change and its notifications are in one entry, so a new leader sees both or neither. */
export function applyAlertChange(
  applying: Applying,
  schedule: Schedule,
  { kind, state, detail, jobId }: AlertChange,
): void {
  const { alerts } = healthOf(applying.state, schedule.id, applying.at);
  const since = alerts.find((one) => one.kind === kind)?.since ?? applying.at;
  const alert = { kind, since, detail };
  const others = alerts.filter((one) => one.kind !== kind);
  if (state === "firing") updateHealth(applying, schedule, { alerts: [...others, alert] });
  if (state === "resolved") updateHealth(applying, schedule, { alerts: others });
  const sent = state === "reminded" ? "firing" : state;
  const cause = applying.state.jobs.get(jobId as JobId);
  addAlertNotifications(applying, schedule, {
    ...alert,
    schedule: schedule.id,
    state: sent,
    cause,
  });
}
