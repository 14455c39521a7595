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
} from "../../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../../model/ids.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { RecordOf } from "../../../state/store/record-fields.ts";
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
} from "../../../state/store/record-fields.ts";
import { recordKind } from "../../../state/store/record-kind.ts";
import type { Alert, AlertKind } from "../../model/schedule.ts";
import { FORMER_HEALTH } from "../legacy/former-health.ts";
import type { Drop } from "../runs/scheduled-run.ts";
import type { Schedule } from "../schedule.ts";

/**
 * How a schedule is doing. Notifications, the API and the metrics all read this record.
 * Apply notes what happens, the leader reviews the notes, and `set-alerts` stores its verdict.
 *
 * Example: a run fails in entry 40, which adds an incident. The leader finds it unreported, and
 * proposes the alert `failing` with `reviewedIndex: 40`. A new leader then reports it no second time.
 */
export type ScheduleHealth = RecordOf<typeof FIELDS>;

export type Watched = {
  readonly view: ClusterView;
  readonly schedule: Schedule;
  readonly health: ScheduleHealth;
  readonly now: UnixMillis;
};

/**
 * Something that went wrong with the run of `at`. It begins an alert even if it is made good at once.
 *
 * Example: a poll fails, and the next succeeds before the leader's review. The failure is still reported.
 */
export type Incident = RecordOf<typeof INCIDENT>;

/**
 * The result of checking `done_by`. `from` and `lateAt` are 0 if no deadline remains missed.
 *
 * Example: the run of 02:00 has not ended at its deadline of 06:00. `at` is 06:00, and `lateAt` is
 * 02:00. The alert ends when that run or a later one succeeds.
 */
export type ExaminedDeadline = {
  /** The last deadline that was examined. */
  readonly at: number;
  /** The last missed deadline needs a success from this time on. */
  readonly from: number;
  /** It also needs a run from this time on that ends well. */
  readonly lateAt: number;
};

/**
 * The times that one message of `stuck` stands for.
 *
 * Example: Monday's message also covers Tuesday. After a run has started on Wednesday, an overdue
 * Thursday gets a message of its own.
 */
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

/** The order is that of the stored format, so each field of `FORMER_HEALTH` keeps its position. */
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
  succeededFor: FORMER_HEALTH.succeededFor,
  /** When the rejection of a webhook delivery was last recorded. */
  deliveryRejectedAt: omittable(MAINTENANCE_LEVEL, number<UnixMillis>()),
  /** With `failing`: the times of the last runs that failed since a run ended well. */
  failedRuns: omittable(MAIL_LEVEL, list(number<UnixMillis>())),
  /** With `done_by`. */
  deadline: omittable(
    CARRY_LEVEL,
    group<ExaminedDeadline>({ at: number(), from: number(), lateAt: number() }),
  ),
  /** When its kept runs were last found at risk or deleted. */
  keepAtRiskAt: omittable(KEEP_ALERT_LEVEL, number<UnixMillis>()),
  /** When a deletion of its kept runs was last reported. */
  keepLostAt: omittable(KEEP_ALERT_LEVEL, number<UnixMillis>()),
  deadlineDayFrom: FORMER_HEALTH.deadlineDayFrom,
  heldWork: FORMER_HEALTH.heldWork,
  /** When its active alerts were last sent again. */
  remindedAt: omittable(REMINDERS_LEVEL, number<UnixMillis>()),
  /** The newest of each kind. */
  incidents: omittable(OUTCOMES_LEVEL, list(group<Incident>(INCIDENT))),
  /** The log index up to which the leader has reviewed the incidents and drops. */
  reviewedIndex: omittable(OUTCOMES_LEVEL, number()),
  starved: FORMER_HEALTH.starved,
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

/**
 * The scheduled times before this one preceded the schedule, or fell into its last pause.
 *
 * Example: a daily schedule for 02:00 is resumed on Wednesday at 09:00. Thursday is its first due time.
 */
export const dueSince = (health: ScheduleHealth): UnixMillis =>
  health.watchedSinceOnClocks ?? health.watchedSince;

/**
 * No message of `stuck` that a run has followed stands for the times from this one on. 0 if there is none.
 *
 * Example: Monday's message stands until a run starts on Tuesday at 09:00. Monday can remain overdue,
 * so a rule that finds only the first overdue time must also search from Tuesday at 09:00.
 */
export function namedUntil({ alerts, named = [] }: ScheduleHealth): number {
  if (!alerts.some(({ kind }) => kind === "stuck")) return 0;
  return Math.max(0, ...named.filter((one) => !one.awaitsNeed).map(({ until }) => until));
}

export const updateHealth = (
  applying: Applying,
  { id }: Schedule,
  change: Partial<ScheduleHealth>,
) => applying.put(SCHEDULE_HEALTH, { ...healthOf(applying.state, id, applying.at), ...change });

/**
 * The incidents since the last review that need a message. An active alert covers those of its kind,
 * except that each run has leftovers of its own.
 *
 * Example: Monday's failure begins `failing`. Tuesday's failure is an incident too, but is covered.
 */
export function unreportedIncidents(health: ScheduleHealth): readonly Incident[] {
  const { incidents = [], reviewedIndex = 0, alerts } = health;
  const isCovered = ({ kind }: Incident): boolean =>
    kind !== "leftovers" && alerts.some((alert) => alert.kind === kind);
  return incidents.filter((incident) => incident.index > reviewedIndex && !isCovered(incident));
}

export const unreviewedDrops = ({ drops = [], reviewedIndex = 0 }: ScheduleHealth) =>
  drops.filter(({ index }) => index > reviewedIndex);

/**
 * Lists a dropped time for the next review. Whether it is overdue depends on the calendar, so the
 * leader decides that.
 *
 * Example: `overlap: skip` drops a time. The leader alerts at once for a monthly schedule, but not for a poll.
 */
export function noteDrop(
  applying: Applying,
  schedule: Schedule,
  { at, drop }: { readonly at: UnixMillis; readonly drop: Drop | undefined },
): void {
  if (!mayRaiseStuck(drop)) return;
  const earlier = unreviewedDrops(healthOf(applying.state, schedule.id, applying.at));
  const drops = [...earlier, { at, index: applying.index }].slice(-DROPS_MAX);
  updateHealth(applying, schedule, { drops });
}

const mayRaiseStuck = (drop: Drop | undefined): boolean =>
  drop === "absence" || drop === "replaced" || drop === "skipped";
