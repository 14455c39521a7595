import {
  CARRY_LEVEL,
  DEFERRAL_LEVEL,
  MAIL_LEVEL,
  MISS_CAUSE_LEVEL,
  NEEDS_LEVEL,
  ORIGIN_LEVEL,
  OWED_TIMES_LEVEL,
  PAUSE_END_LEVEL,
  PIPELINES_LEVEL,
  SHARING_LEVEL,
  V1_LEVEL,
  ZONE_RULES_LEVEL,
} from "../../model/feature-level.ts";
import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import {
  bytes,
  choice,
  type Field,
  flag,
  group,
  later,
  list,
  number,
  omittable,
  optional,
  type RecordOf,
  text,
  word,
} from "../../state/store/record-fields.ts";
import { indexedKind, recordKind } from "../../state/store/record-kind.ts";
import { type InProject, PROJECT_FIELD } from "../../state/stored-project.ts";
import type { AlertRules, RunOptions, Timing, When } from "../model/schedule.ts";
import type { Triggers, Webhook } from "../model/triggers.ts";
import { FIRING_FIELD } from "./legacy/firing-field.ts";
import { NeedsIndex } from "./needs-index.ts";
import { withOptions } from "./stored-options.ts";

/** A job that a schedule submits. Its id is chosen at each firing. */
export type ScheduledJob = {
  readonly name: string;
  readonly spec: Uint8Array;
  /** The names of the secrets in the spec. */
  readonly secrets: readonly string[];
};

/** The result of one scheduled time. */
export type Firing = {
  /** For `missed`, the first missed time. */
  readonly instant: UnixMillis;
  readonly outcome: FiringOutcome;
  readonly jobIds: readonly JobId[];
  /** Why it did not start: a short reason or a job id. */
  readonly detail: string;
};

export type FiringOutcome = "started" | "waiting" | "skipped" | "missed" | "refused";

/** The run of another schedule that a run waits for. */
export type NeededTime = {
  readonly schedule: string;
  /** Null if that schedule had no time yet. */
  readonly at: UnixMillis | null;
  readonly isExcepted: boolean;
};

/** A scheduled time that waits for the schedules in `needs`. It has no jobs yet. */
export type BlockedRun = RecordOf<typeof BLOCKED_RUN>;

/** Steps of a schedule are away: no node could start them, even if it were idle. */
export type Absence = RecordOf<typeof ABSENCE>;

/** A pause that has ended by itself, by the servers' clocks. The times at both ends are not paused. */
export type EndedPause = { readonly from: number; readonly until: number };

/** The part of a schedule that its owner defines. */
export type ScheduleSpec = Timing &
  Triggers &
  RunOptions & { readonly jobs: readonly ScheduledJob[] };

export type Schedule = ScheduleSpec & InProject & Required<AlertRules> & RecordOf<typeof FIELDS>;

const WHEN_KINDS = choice<When["kind"]>({ cron: 0, every: 1, at: 2, none: 3 });
const at = number<UnixMillis>();

export const WHEN_FIELD: Field<When> = {
  write(writer, value) {
    WHEN_KINDS.write(writer, value.kind);
    if (value.kind === "cron") writer.text(value.cron);
    else if (value.kind !== "none")
      writer.number(value.kind === "every" ? value.everyMillis : value.at);
  },
  read(reader) {
    const kind = WHEN_KINDS.read(reader);
    if (kind === "none") return { kind };
    if (kind === "cron") return { kind, cron: reader.text() };
    return kind === "every"
      ? { kind, everyMillis: reader.number() }
      : { kind, at: at.read(reader) };
  },
  feed(hasher, value) {
    WHEN_KINDS.feed(hasher, value.kind);
    if (value.kind === "cron") hasher.text(value.cron);
    else if (value.kind !== "none")
      hasher.number(value.kind === "every" ? value.everyMillis : value.at);
  },
  since: null,
};

export const NEEDED_TIME = group<NeededTime>({
  schedule: word(),
  at: optional(),
  isExcepted: flag(),
});

const BLOCKED_RUN = {
  at,
  /** When it began to wait. */
  since: at,
  needs: list(NEEDED_TIME),
  /** What the alert `stuck` has reported about it, or empty. */
  reported: text(),
};

const ABSENCE = {
  /** Those nodes, as the words that follow "waiting for". */
  awaited: text(),
  /** All first steps are away, so no run could begin. */
  holdsFirstSteps: flag(),
  /** When a time began to wait for them. It may have become missed since. */
  owedSince: optional<UnixMillis>(),
};

/** `withOptions` adds the options of `SCHEDULE_FIELDS` that are not listed here. */
const FIELDS = {
  /** Its name. */
  id: text(),
  when: WHEN_FIELD,
  timezone: word(),
  startsAt: number<UnixMillis>(),
  overlap: choice({ skip: 0, queue: 1, replace: 2, allow: 3 }),
  catchUpMax: number(),
  jitterMillis: number(),
  jobs: list(group<ScheduledJob>({ name: text(), spec: bytes(), secrets: list(word()) })),
  paused: flag(),
  /** The owner of the schedule and of its jobs. */
  principal: word(),
  /** The owner was an administrator at the time, and so may use every secret. */
  mayUseAll: flag(),
  /** The index of the last change. Firings planned for an older revision are rejected. */
  revision: number<Index>(),
  updatedAt: number<UnixMillis>(),
  /** Null if it never fires again. */
  nextAt: optional<UnixMillis>(),
  /** The latest scheduled time that was decided. No earlier time fires again. */
  lastAt: number<UnixMillis>(),
  /** Scheduled times that are queued until the running jobs finish. */
  waiting: list(at),
  /** Its jobs that were unfinished at the last firing. */
  running: list(text<JobId>()),
  /** Only below `RUN_RECORDS_LEVEL`: the most recent firings, oldest first. */
  history: list(FIRING_FIELD),
  /** Links it to its jobs: the index of its first creation, or 0 below `PIPELINES_LEVEL`. */
  createdIndex: later(PIPELINES_LEVEL, 0 as Index, number<Index>()),
  /** JSON: the declared parameters, whose defaults `jobs` has. Empty if there are none. */
  parameters: later<string>(PIPELINES_LEVEL, "", text()),
  /** JSON: the jobs with their placeholders, for runs with other values. Empty without parameters. */
  source: later<string>(PIPELINES_LEVEL, "", text()),
  noSuccessForMillis: later<number>(PIPELINES_LEVEL, 0, number()),
  runningForMillis: later<number>(PIPELINES_LEVEL, 0, number()),
  alertFailing: later<boolean>(V1_LEVEL, false, flag()),
  description: later<string>(V1_LEVEL, "", text()),
  /** Those of `waiting` that are manual runs. */
  manualWaiting: omittable(V1_LEVEL, list(at)),
  needs: omittable(V1_LEVEL, list(word())),
  except: omittable(V1_LEVEL, list(word())),
  /** Oldest first. Each is released by itself, so a failed date does not hold up later ones. */
  blocked: omittable(V1_LEVEL, list(group<BlockedRun>(BLOCKED_RUN))),
  /** Set if its timing is a copy of that of the first schedule in `needs`. */
  inheritsTimes: omittable(V1_LEVEL, flag()),
  webhook: omittable(V1_LEVEL, group<Webhook>({ verify: word(), secret: word() })),
  /** Those times of `history` whose runs had their own parameter values. */
  withOwnValues: omittable(NEEDS_LEVEL, list(at)),
  project: PROJECT_FIELD,
  failingRuns: omittable(MAIL_LEVEL, number()),
  doneBy: omittable(CARRY_LEVEL, word()),
  team: omittable(SHARING_LEVEL, word()),
  /** The index of its last take-over, or of its return after a removal. No earlier job is shared. */
  ownedSince: omittable(SHARING_LEVEL, number<Index>()),
  /** The wall time that `nextAt` stands for, if time zone rules decide it. */
  nextWall: omittable(ZONE_RULES_LEVEL, number()),
  /** Read it with `deferredTimes`: it can include times that have left `waiting`. */
  deferred: omittable(DEFERRAL_LEVEL, list(at)),
  /** Noted only once it concerns a run. */
  absence: omittable(DEFERRAL_LEVEL, group<Absence>(ABSENCE)),
  /** The scheduled time that preceded the end of the last absence, pause or outage. */
  delayedAfter: omittable(DEFERRAL_LEVEL, number()),
  /** Unknown for a pause that began at an earlier level, or in a restore. */
  pausedAt: omittable(PAUSE_END_LEVEL, number()),
  /** When the leader ends the pause, by the servers' clocks. */
  pausedUntil: omittable(PAUSE_END_LEVEL, number()),
  /** The end of the last pause that does not catch up. No earlier time starts because of `catch_up`. */
  missesUntil: omittable(PAUSE_END_LEVEL, number()),
  /** `pausedAt` by the servers' clocks, if it is known. */
  pausedOnClocks: omittable(MISS_CAUSE_LEVEL, number()),
  /** Set if that pause has ended by itself, so earlier times stay owed. Read it with `missedPauses`. */
  endedPauses: omittable(
    OWED_TIMES_LEVEL,
    list(group<EndedPause>({ from: number(), until: number() })),
  ),
  /** The file that defines it, which users know as its source (ADR-0190). */
  origin: omittable(ORIGIN_LEVEL, word()),
};

export const SCHEDULE = indexedKind(
  recordKind<Schedule>({
    name: "schedule",
    number: 30,
    level: 3,
    deletion: "by-command",
    isRestored: true,
    fields: withOptions(FIELDS),
  }),
  () => new NeedsIndex(),
);
