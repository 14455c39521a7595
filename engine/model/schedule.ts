import type { UnixMillis } from "./ids.ts";
import type { JobSpec } from "./job-spec.ts";

/** When a schedule is due. */
export type When =
  /** Five fields, or a name such as `@daily`. */
  | { readonly kind: "cron"; readonly cron: string }
  | { readonly kind: "every"; readonly everyMillis: number }
  /** Once. */
  | { readonly kind: "at"; readonly at: UnixMillis };

export type Timing = {
  readonly when: When;
  /** An IANA name: cron fields are read there. */
  readonly timezone: string;
  /** `every` counts from here. */
  readonly startsAt: UnixMillis;
};

export const OVERLAPS = ["skip", "queue", "replace", "allow"] as const;

/** What becomes of an instant while jobs of an earlier one are not over. */
export type Overlap = (typeof OVERLAPS)[number];

/** Instants that nobody could start in time: so many of the newest start late. 0: none. */
export const CATCH_UP_MAX = 100;

/** A schedule as people order it. */
export type ScheduleDefinition = Pick<Timing, "when" | "timezone"> & {
  readonly name: string;
  readonly overlap: Overlap;
  readonly catchUpMax: number;
  /** Each instant starts later by a part of this. */
  readonly jitterMillis: number;
  /** Null: as it was. */
  readonly paused: boolean | null;
  readonly jobs: readonly { readonly name: string; readonly spec: JobSpec }[];
};

export const SCHEDULE_DEFAULTS = {
  timezone: "UTC",
  overlap: "skip",
  /** The latest. */
  catchUpMax: 1,
} as const;
