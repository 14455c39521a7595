import { CATCH_UP_ALL, OVERLAPS, SCHEDULE_DEFAULTS } from "./schedule.ts";

export const CATCH_UPS: ReadonlyMap<string, number> = new Map([
  ["latest", 1],
  ["all", CATCH_UP_ALL],
  ["none", 0],
]);

type Values = { text: string; number: number; duration: number; boolean: boolean };

/** `Key` is the key of an option. The table cannot name that type, which is derived from it. */
export type ScheduleOption<Key extends string = string> = {
  readonly type: keyof Values;
  /** The only values of a text. */
  readonly choices?: readonly string[];
  /** If it is undefined, JSON omits the option unless it is set. */
  readonly default: Values[keyof Values] | undefined;
  /**
   * The feature level that any other value requires, and that a client needs to remove it. Absent
   * up to `DEFAULT_CLIENT_LEVEL`.
   */
  readonly level?: number;
  /** Its key within the field, if the field is a mapping. */
  readonly part?: string;
  /** An option that is set together with this one, and that every client knows. */
  readonly refines?: Key;
  /** An option without which this one is invalid. */
  readonly requires?: Key;
  /** JSON has null for the default. */
  readonly isNullable?: true;
  /** Its value in a file, if `type` does not give it. Undefined leaves it out. */
  readonly print?: (options: Printed) => unknown;
};

type Printed = {
  readonly overlap: string;
  readonly catchUpMax: number;
  readonly accept?: string | undefined;
};

export type ScheduleField<Key extends string = string> = {
  readonly description: string;
  /** Gives `nl schedule add` a flag, with this hint for its value. */
  readonly flag?: string;
  /** The options that it sets. The times, triggers and jobs have their own code instead. */
  readonly options?: Readonly<Record<string, ScheduleOption<Key>>>;
  /** Values in a file that together set each of its options. Tests apply them and read them back. */
  readonly examples?: readonly unknown[];
};

/** The plain values of a schedule. Each has the same key in messages, in the state and in JSON. */
export type ScheduleOptions = {
  readonly [Key in Exclude<OptionKey, OmittableKey>]: ValueOf<RowOf<Key>>;
} & { readonly [Key in OmittableKey]?: ValueOf<RowOf<Key>> | undefined };

type Fields = typeof SCHEDULE_FIELDS;
type Options = Extract<Fields[keyof Fields], { readonly options: object }>["options"];
type KeyOf<Union> = Union extends unknown ? keyof Union : never;
type OptionKey = KeyOf<Options>;
type RowOf<Key extends OptionKey> = Extract<Options, Record<Key, unknown>>[Key];
type OmittableKey = {
  [Key in OptionKey]: RowOf<Key> extends { readonly default: undefined } ? Key : never;
}[OptionKey];
type ValueOf<Row> = Row extends { readonly choices: readonly (infer Choice)[] }
  ? Choice
  : Values[Extract<Row, ScheduleOption>["type"]];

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
    examples: ["Loads the orders"],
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
    description: "Time zone of `cron` and `at`, such as Europe/Paris (`nl help time-zones`)",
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
        choices: OVERLAPS,
        default: SCHEDULE_DEFAULTS.overlap,
        print: printOverlap,
      },
    },
    examples: ["replace"],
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
    examples: ["none", "all", 5],
  },
  jitter: {
    description: "Maximum delay added to each run, to spread out start times (default 0)",
    flag: "TIME",
    // The delay is deterministic, so every leader computes the same one.
    options: { jitterMillis: { type: "duration", default: 0 } },
    examples: ["90s"],
  },
  keep: {
    description:
      "How long to keep the jobs and output of its runs, such as 90d, 4w, 6mo (of 31 days) or 1y (of 366), or how many runs (`nl help retention`)",
    flag: "TIME|RUNS",
    options: {
      keepMillis: { type: "duration", default: undefined, level: 9 },
      /** Excludes `keepMillis`. */
      keepRuns: { type: "number", default: undefined, level: 9 },
    },
    examples: ["90d", 12],
  },
  team: {
    description:
      "Team whose members can read, run, repair and pause it, and change its times; it still runs as you (`nl help teams`)",
    flag: "TEAM",
    options: { team: { type: "text", default: undefined, level: 10 } },
    examples: ["data"],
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
      /** As `HH:MM` in the schedule's zone, like `doneFrom`. */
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
    examples: [
      { no_success_for: "26h" },
      { running_for: "2h" },
      { failing: true },
      { failing: 3 },
      { done_by: "07:00" },
      { done_by: "07:00", done_from: "01:00" },
      { remind: "12h" },
    ],
  },
  accept: {
    description: "Names of checks to skip, such as `[quiet-need]` (`nl help warnings`)",
    flag: "NAME,…",
    options: {
      /** Sorted, and separated by commas. */
      accept: {
        type: "text",
        default: undefined,
        level: 12,
        print: ({ accept }) => accept?.split(","),
      },
    },
    examples: [["quiet-need"], ["empty-retry", "held-cursor"]],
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
function printOverlap({ overlap, catchUpMax }: Printed): unknown {
  return overlap === SCHEDULE_DEFAULTS.overlap && catchUpMax <= 1 ? undefined : overlap;
}

function printCatchUp({ catchUpMax }: Printed): unknown {
  if (catchUpMax === SCHEDULE_DEFAULTS.catchUpMax) return undefined;
  return CATCH_UPS.keys().find((word) => CATCH_UPS.get(word) === catchUpMax) ?? catchUpMax;
}
