import {
  ACCOUNT_MAIL_LEVEL,
  CARRY_LEVEL,
  EACH_TIME_LEVEL,
  EARLY_RUNS_LEVEL,
  KEEP_ALERT_LEVEL,
  MAIL_LEVEL,
  MAINTENANCE_LEVEL,
  OUTCOMES_LEVEL,
  OVERDUE_LEVEL,
  PIPELINES_LEVEL,
  REMINDERS_LEVEL,
  SUCCESS_LEVEL,
  V1_LEVEL,
} from "../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { Alert, AlertKind } from "../../model/schedule.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView } from "../cluster-state.ts";
import { HELD_WORK } from "../legacy/held-work-field.ts";
import type { Drop } from "../runs/scheduled-run.ts";
import type { Schedule } from "../schedules/schedule.ts";
import type { RecordOf } from "../store/record-fields.ts";
import {
  choice,
  flag,
  group,
  list,
  number,
  omittable,
  optional,
  text,
  word,
} from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** How a schedule is doing. Notifications, the API and the metrics all read this record. */
export type ScheduleHealth = RecordOf<typeof FIELDS>;

export type Watched = {
  readonly view: ClusterView;
  readonly schedule: Schedule;
  readonly health: ScheduleHealth;
  readonly now: UnixMillis;
};

/** Something that went wrong with the run of `at`. It begins an alert even if it is made good at once. */
export type Incident = RecordOf<typeof INCIDENT>;

/**
 * `at` is the last `done_by` that was examined. The last that was missed needs a success from `from`
 * on, and a run from `lateAt` on that ends well. Both are 0 if nothing is missing.
 */
export type ExaminedDeadline = {
  readonly at: number;
  readonly from: number;
  readonly lateAt: number;
};

/** The times that one message of `stuck` stands for. */
export type NamedTimes = RecordOf<typeof NAMED_TIMES>;

const NAMED_TIMES = {
  from: number(),
  /** Exclusive. 0 until a run starts. */
  until: number(),
  /** It stands for the times that wait for a need, or else for all others. */
  awaitsNeed: flag(),
  sentAt: number(),
};

const ALERT_KIND_FIELD = choice<AlertKind>({
  missed: 0,
  refused: 1,
  stuck: 2,
  no_success_for: 3,
  running_for: 4,
  failing: 5,
  done_by: 7,
  keep: 6,
  leftovers: 8,
});

const INCIDENT = {
  kind: word<"missed" | "refused" | "failing" | "leftovers">(),
  at: number(),
  detail: text(),
  /** The job that has failed or has the leftovers, or empty. */
  jobId: text<JobId | "">(),
  /** The log index of its entry. */
  index: number(),
};

const FIELDS = {
  /** The name of the schedule. */
  id: text(),
  /** When the schedule was created or last resumed. Nothing before this time raises an alert. */
  watchedSince: number<UnixMillis>(),
  lastSuccessAt: optional<UnixMillis>(),
  /** How many scheduled times did not run, by cause. */
  misses: group({ missed: number(), refused: number(), stuck: number() }),
  /** The active alerts, at most one of each kind, oldest first. */
  alerts: list(group<Alert>({ kind: ALERT_KIND_FIELD, since: number(), detail: text() })),
  /** Only below `RUN_RECORDS_LEVEL`: the time that the latest successful run stood for. */
  succeededFor: omittable(V1_LEVEL, number<UnixMillis>()),
  /** When the rejection of a webhook delivery was last recorded. */
  deliveryRejectedAt: omittable(MAINTENANCE_LEVEL, number<UnixMillis>()),
  /** With `failing`: the times of the last runs that failed since a run ended well. */
  failedRuns: omittable(MAIL_LEVEL, list(number<UnixMillis>())),
  deadline: omittable(
    CARRY_LEVEL,
    group<ExaminedDeadline>({ at: number(), from: number(), lateAt: number() }),
  ),
  /** When its kept runs were last found at risk or deleted, and when a deletion was last reported. */
  keepAtRiskAt: omittable(KEEP_ALERT_LEVEL, number<UnixMillis>()),
  keepLostAt: omittable(KEEP_ALERT_LEVEL, number<UnixMillis>()),
  /** Only below `OUTCOMES_LEVEL`, like the next: the start of the last examined deadline's day, or 0. */
  deadlineDayFrom: omittable(SUCCESS_LEVEL, number()),
  heldWork: omittable(SUCCESS_LEVEL, HELD_WORK),
  /** When its active alerts were last sent again. */
  remindedAt: omittable(REMINDERS_LEVEL, number<UnixMillis>()),
  /** The newest of each kind. */
  incidents: omittable(OUTCOMES_LEVEL, list(group<Incident>(INCIDENT))),
  /** The log index up to which the leader has reported the incidents. */
  reviewedIndex: omittable(OUTCOMES_LEVEL, number()),
  /** Only below `OVERDUE_LEVEL`: the last due time at which the previous run lacked a node, until a job has run. */
  starved: omittable(OUTCOMES_LEVEL, group({ at: number(), index: number() })),
  /** The last dropped times, with their entries. A result that follows at once must not hide them. */
  drops: omittable(OVERDUE_LEVEL, list(group({ at: number<UnixMillis>(), index: number() }))),
  /** Only meaningful while `stuck` is active. */
  named: omittable(EACH_TIME_LEVEL, list(group<NamedTimes>(NAMED_TIMES))),
  /** `watchedSince` by the servers' clocks, if the cluster's time was ahead of them. */
  watchedSinceOnClocks: omittable(EARLY_RUNS_LEVEL, number<UnixMillis>()),
  /** A failure has been mailed to the Unix account since a run last completed. */
  isFailureMailed: omittable(ACCOUNT_MAIL_LEVEL, flag()),
};

/** The leader reviews them within a second, and one overdue time suffices for the alert. */
const DROPS_MAX = 100;

export const SCHEDULE_HEALTH = recordKind<ScheduleHealth>({
  name: "schedule-health",
  number: 55,
  level: PIPELINES_LEVEL,
  deletion: "by-command",
  isRestored: true,
  fields: FIELDS,
});

/** A schedule from below `PIPELINES_LEVEL` has no record yet, and is watched from `now` on. */
export const healthOf = (view: ClusterView, name: string, now: UnixMillis): ScheduleHealth =>
  view.records(SCHEDULE_HEALTH).get(name) ?? {
    id: name,
    watchedSince: now,
    lastSuccessAt: null,
    misses: { missed: 0, refused: 0, stuck: 0 },
    alerts: [],
  };

/** The scheduled times before this one preceded the schedule, or fell into its last pause. */
export const dueSince = (health: ScheduleHealth): UnixMillis =>
  health.watchedSinceOnClocks ?? health.watchedSince;

export const updateHealth = (
  applying: Applying,
  { id }: Schedule,
  change: Partial<ScheduleHealth>,
) => applying.put(SCHEDULE_HEALTH, { ...healthOf(applying.state, id, applying.at), ...change });

/** The incidents that no message and no active alert covers. Each run has leftovers of its own. */
export function unreportedIncidents(health: ScheduleHealth): readonly Incident[] {
  const { incidents = [], reviewedIndex = 0, alerts } = health;
  return incidents.filter(
    ({ kind, index }) =>
      index > reviewedIndex && (kind === "leftovers" || !alerts.some((one) => one.kind === kind)),
  );
}

export const unreviewedDrops = ({ drops = [], reviewedIndex = 0 }: ScheduleHealth) =>
  drops.filter(({ index }) => index > reviewedIndex);

/** Whether the time is overdue depends on the calendar, so the leader decides that. */
export function noteDrop(
  applying: Applying,
  schedule: Schedule,
  { at, drop }: { readonly at: UnixMillis; readonly drop: Drop | undefined },
): void {
  if (drop !== "absence" && drop !== "replaced" && drop !== "skipped") return;
  const earlier = unreviewedDrops(healthOf(applying.state, schedule.id, applying.at));
  const drops = [...earlier, { at, index: applying.index }].slice(-DROPS_MAX);
  updateHealth(applying, schedule, { drops });
}
