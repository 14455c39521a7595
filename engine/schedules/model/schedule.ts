import type { UnixMillis } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { ScheduleOptions } from "./schedule-fields.ts";
import type { Triggers } from "./triggers.ts";

/** When a schedule is due. */
export type When =
  /** Five fields, or a name such as `@daily`. */
  | { readonly kind: "cron"; readonly cron: string }
  | { readonly kind: "every"; readonly everyMillis: number }
  /** Once. */
  | { readonly kind: "at"; readonly at: UnixMillis }
  /** No times of its own: it depends on its triggers. */
  | { readonly kind: "none" };

export type Timing = {
  readonly when: When;
  /** The IANA time zone in which cron fields are interpreted. */
  readonly timezone: string;
  /** `every` counts from here. */
  readonly startsAt: UnixMillis;
};

export const OVERLAPS = ["skip", "queue", "replace", "allow"] as const;

/** What happens to a firing while the jobs of an earlier one are unfinished. */
export type Overlap = (typeof OVERLAPS)[number];

/** The highest `catchUpMax`, which means no limit: clients send it for `catch_up: all`. */
export const CATCH_UP_ALL = 100;

/** A firing later than this counts as missed. A leader change takes only seconds. */
export const LATE_MILLIS_MAX = 60_000;

/** Limit on the runs that one backfill has in progress. */
export const BACKFILL_PARALLEL_MAX = 100;

/** How the runs of a schedule are treated: the options that a definition does not group. */
export type RunOptions = Omit<ScheduleOptions, keyof AlertRules | "description">;

/** A schedule as the user defines it. */
export type ScheduleDefinition = Pick<Timing, "when" | "timezone"> &
  RunOptions &
  Triggers & {
    readonly name: string;
    readonly description?: string;
    /** Absent leaves it unchanged. */
    readonly project?: string | undefined;
    readonly alert?: AlertRules;
    /** Null leaves it unchanged. */
    readonly paused: boolean | null;
    readonly jobs: readonly { readonly name: string; readonly spec: JobSpec }[];
    /** With parameters: what the server renders the jobs from (`readSchedule`). */
    readonly source?: string;
  };

export const SCHEDULE_DEFAULTS = {
  timezone: "UTC",
  overlap: "skip",
  /** By default, only the latest missed firing. */
  catchUpMax: 1,
} as const;

/** The `alert` field of a schedule. 0 turns a rule off. */
export type AlertRules = {
  readonly noSuccessForMillis: number;
  readonly runningForMillis: number;
  /** Failures raise one alert until a run succeeds, instead of a notification each. */
  readonly alertFailing?: boolean;
};

export const NO_ALERT_RULES: Required<AlertRules> = {
  noSuccessForMillis: 0,
  runningForMillis: 0,
  alertFailing: false,
};

export const hasAlertRules = (rules: AlertRules): boolean =>
  rules.noSuccessForMillis > 0 || rules.runningForMillis > 0 || rules.alertFailing === true;

/** Why a scheduled time did not run. These alerts need no rule. */
export type MissKind = "missed" | "refused" | "stuck";

export const ALERT_KINDS = [
  "missed",
  "refused",
  "stuck",
  "no_success_for",
  "running_for",
  "failing",
  "done_by",
  "keep",
  "leftovers",
] as const;

export type AlertKind = (typeof ALERT_KINDS)[number];

/** A condition of a schedule that needs attention. */
export type Alert = {
  readonly kind: AlertKind;
  readonly since: UnixMillis;
  /** One line for a person. It does not name the schedule. */
  readonly detail: string;
};

/** The beginning or the end of an alert. `schedule`, `kind` and `since` identify the alert. */
export type AlertEvent = Alert & {
  readonly schedule: string;
  readonly state: "firing" | "resolved";
};

/** Limit on the scheduled times in one page of the history. */
export const HISTORY_PAGE_MAX = 1_000;
