import { CATCH_UP_ALL, SCHEDULE_DEFAULTS, type ScheduleOptions } from "./schedule.ts";

export const CATCH_UPS: ReadonlyMap<string, number> = new Map([
  ["latest", 1],
  ["all", CATCH_UP_ALL],
  ["none", 0],
]);

export type ScheduleOption<Value = ScheduleOptions[keyof ScheduleOptions]> = {
  readonly type: "text" | "number" | "duration" | "boolean";
  /** If it is undefined, JSON omits the option unless it is set. */
  readonly default: Value;
  /**
   * The feature level that any other value requires, and that a client needs to remove it. Absent
   * up to `DEFAULT_CLIENT_LEVEL`.
   */
  readonly level?: number;
  /** Its key within the field, if the field is a mapping. */
  readonly part?: string;
  /** An option that is set together with this one, and that every client knows. */
  readonly refines?: keyof ScheduleOptions;
  /** An option without which this one is invalid. */
  readonly requires?: keyof ScheduleOptions;
  /** JSON has null for the default. */
  readonly isNullable?: true;
  /** Its value in a file, if `type` does not give it. Undefined leaves it out. */
  readonly print?: (options: ScheduleOptions) => unknown;
};

export type ScheduleField = {
  readonly description: string;
  /** Gives `nl schedule add` a flag, with this hint for its value. */
  readonly flag?: string;
  /** The options that it sets. The times, triggers and jobs have their own code instead. */
  readonly options?: {
    readonly [Key in keyof ScheduleOptions]?: ScheduleOption<ScheduleOptions[Key]>;
  };
};

const ALERT_DURATION = {
  type: "duration",
  default: 0,
  isNullable: true,
} as const;

/** The fields of a schedule file. All other fields in it belong to the job. */
export const SCHEDULE_FIELDS = {
  description: {
    description: "What the schedule does, for `nl schedule get`",
    options: { description: { type: "text", default: "" } },
  },
  cron: {
    description:
      "Cron expression (minute, hour, day, month, weekday) or a shortcut such as `@daily`; or up to 10, as a list or separated by `;`",
    flag: "EXPRESSION",
  },
  every: { description: "Interval between runs, such as 10m; use instead of `cron`", flag: "TIME" },
  at: {
    description: "Time of a single run, such as 2026-12-24 18:00; use instead of `cron`",
    flag: "TIME",
  },
  timezone: {
    description: "Time zone of `cron` and `at`, such as Europe/Paris",
    flag: "ZONE",
  },
  needs: {
    description:
      "Schedules, yours or those with the same `team`, whose latest runs must succeed first; without `cron`, the first sets the times",
  },
  except: { description: "Dates without a run, such as `[2026-12-25]`" },
  webhook: {
    description:
      "Enables `POST /v1/hooks/NAME`: `verify` (`github`, `standard` or `bearer`) and `secret`",
  },
  overlap: {
    description:
      "What to do if the previous run is unfinished: `skip` the new run, `queue` it (up to 100), `replace` the previous run, or `allow` both",
    flag: "POLICY",
    options: {
      overlap: {
        type: "text",
        default: SCHEDULE_DEFAULTS.overlap,
        print: printOverlap,
      },
    },
  },
  catch_up: {
    description:
      "Which missed runs to start: `latest`, `all`, `none`, or up to 99 of the most recent",
    flag: "WHICH",
    options: {
      catchUpMax: {
        type: "number",
        default: SCHEDULE_DEFAULTS.catchUpMax,
        print: printCatchUp,
      },
    },
  },
  jitter: {
    description: "Maximum delay added to each run, to spread out start times (default 0)",
    flag: "TIME",
    options: { jitterMillis: { type: "duration", default: 0 } },
  },
  keep: {
    description:
      "How long to keep the jobs and output of its runs, such as 90d, 4w, 6mo (of 31 days) or 1y (of 366), or how many runs (`nl help retention`)",
    flag: "TIME|RUNS",
    options: {
      keepMillis: { type: "duration", default: undefined, level: 9 },
      keepRuns: { type: "number", default: undefined, level: 9 },
    },
  },
  team: {
    description:
      "Team whose members can read, rerun, backfill and pause it; it still runs as you (`nl help teams`)",
    flag: "TEAM",
    options: { team: { type: "text", default: undefined, level: 10 } },
  },
  alert: {
    description:
      "When to alert: `no_success_for` (no run has succeeded for this long), `running_for` (a run is still running after this long), `done_by` (the runs have not succeeded by this time of day; `done_from` sets when its window opens) and `failing` (`true` reports repeated failures once; a number, after that many in a row). `remind` repeats active alerts at this interval",
    options: {
      noSuccessForMillis: { ...ALERT_DURATION, part: "no_success_for" },
      runningForMillis: { ...ALERT_DURATION, part: "running_for" },
      alertFailing: { type: "boolean", default: false, part: "failing" },
      failingRuns: {
        type: "number",
        default: undefined,
        level: 10,
        part: "failing",
        refines: "alertFailing",
      },
      doneBy: { type: "text", default: undefined, level: 10, part: "done_by" },
      doneFrom: {
        type: "text",
        default: undefined,
        level: 12,
        part: "done_from",
        requires: "doneBy",
      },
      remindMillis: {
        type: "duration",
        default: undefined,
        level: 11,
        part: "remind",
      },
    },
  },
  accept: {
    description: "Names of checks to skip, such as `[quiet-need]` (`nl help warnings`)",
    flag: "NAME,…",
    options: {
      accept: {
        type: "text",
        default: undefined,
        level: 12,
        print: ({ accept }) => accept?.split(","),
      },
    },
  },
  paused: { description: "`true` or `false`; if omitted, the schedule keeps its current state" },
  parameters: {
    description:
      "With `jobs`: a list of declarations, as in a template. With `type`: the values, by name",
  },
  defaults: { description: "Job fields that apply to every job in `jobs` and `finally`" },
  jobs: {
    description: "Several jobs, by name; for a single job, put its fields directly in the schedule",
  },
  finally: {
    description:
      "Jobs that run after all `jobs`, also after a failure, a cancellation or the `timeout`",
  },
} as const satisfies Readonly<Record<string, ScheduleField>>;

/** With several missed runs, a file's default is `queue`. */
function printOverlap({ overlap, catchUpMax }: ScheduleOptions): unknown {
  return overlap === SCHEDULE_DEFAULTS.overlap && catchUpMax <= 1 ? undefined : overlap;
}

function printCatchUp({ catchUpMax }: ScheduleOptions): unknown {
  if (catchUpMax === SCHEDULE_DEFAULTS.catchUpMax) return undefined;
  return CATCH_UPS.keys().find((word) => CATCH_UPS.get(word) === catchUpMax) ?? catchUpMax;
}
