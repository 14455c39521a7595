import {
  ACCEPT_LEVEL,
  CARRY_LEVEL,
  DEFERRAL_LEVEL,
  KEEP_LEVEL,
  MAIL_LEVEL,
  NEEDS_LEVEL,
  OUTCOMES_LEVEL,
  PIPELINES_LEVEL,
  REMINDERS_LEVEL,
  SHARING_LEVEL,
  V1_LEVEL,
  ZONE_RULES_LEVEL,
} from "../../model/feature-level.ts";
import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import type { AlertRules, RunOptions, Timing, When } from "../../model/schedule.ts";
import type { Triggers, Webhook } from "../../model/triggers/triggers.ts";
import { FIRING_FIELD } from "../legacy/firing-field.ts";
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
  text,
  word,
} from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";
import { type InProject, PROJECT_FIELD } from "../stored-project.ts";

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
export type BlockedRun = {
  readonly at: UnixMillis;
  /** When it began to wait. */
  readonly since: UnixMillis;
  readonly needs: readonly NeededTime[];
  /** What the alert `stuck` has reported about it, or empty. */
  readonly reported: string;
};

/** Steps of a schedule are away: every node that suits them is silent, lost or drained. */
export type Absence = {
  /** Those nodes, as the words that follow "waiting for". */
  readonly awaited: string;
  /** All first steps are away, so no run could begin. */
  readonly holdsFirstSteps: boolean;
  /** When a time began to wait for them. It may have become missed since. */
  readonly owedSince: UnixMillis | null;
};

/** The part of a schedule that its owner defines. */
export type ScheduleSpec = Timing &
  Triggers &
  RunOptions & { readonly jobs: readonly ScheduledJob[] };

export type Schedule = ScheduleSpec &
  InProject &
  Required<AlertRules> & {
    /** Its name. */
    readonly id: string;
    readonly description: string;
    readonly paused: boolean;
    /** JSON: the declared parameters, whose defaults `jobs` has. Empty if there are none. */
    readonly parameters: string;
    /** JSON: the jobs with their placeholders, for runs with other values. Empty without parameters. */
    readonly source: string;
    /** The owner of the schedule and of its jobs. */
    readonly principal: string;
    /** The owner was an administrator at the time, and so may use every secret. */
    readonly mayUseAll: boolean;
    /** The index of the last change. Firings planned for an older revision are rejected. */
    readonly revision: Index;
    readonly updatedAt: UnixMillis;
    /** Null if it never fires again. */
    readonly nextAt: UnixMillis | null;
    /** The wall time that `nextAt` stands for, if time zone rules decide it. */
    readonly nextWall?: number | undefined;
    /** The latest scheduled time that was decided. No earlier time fires again. */
    readonly lastAt: UnixMillis;
    /** Scheduled times that are queued until the running jobs finish. */
    readonly waiting: readonly UnixMillis[];
    /** Those of `waiting` that are manual runs. */
    readonly manualWaiting?: readonly UnixMillis[] | undefined;
    /** Read it with `deferredTimes`: it can include times that have left `waiting`. */
    readonly deferred?: readonly UnixMillis[] | undefined;
    /** Noted only once it concerns a run. */
    readonly absence?: Absence | undefined;
    /** The scheduled time that preceded the end of the last absence, pause or outage. */
    readonly delayedAfter?: number | undefined;
    /** Oldest first. Each is released by itself, so a failed date does not hold up later ones. */
    readonly blocked?: readonly BlockedRun[] | undefined;
    /** Set if its timing is a copy of that of the first schedule in `needs`. */
    readonly inheritsTimes?: boolean | undefined;
    /** Its jobs that were unfinished at the last firing. */
    readonly running: readonly JobId[];
    /** Only below `RUN_RECORDS_LEVEL`: the most recent firings, oldest first. */
    readonly history: readonly Firing[];
    /** Those times of `history` whose runs had their own parameter values. */
    readonly withOwnValues?: readonly UnixMillis[] | undefined;
    /** Links it to its jobs: the index of its first creation, or 0 below `PIPELINES_LEVEL`. */
    readonly createdIndex: Index;
    /** The index of its last take-over, or of its return after a removal. No earlier job is shared. */
    readonly ownedSince?: Index | undefined;
  };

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

const BLOCKED_RUN = group<BlockedRun>({
  at,
  since: at,
  needs: list(group<NeededTime>({ schedule: word(), at: optional(), isExcepted: flag() })),
  reported: text(),
});

const ABSENCE = group<Absence>({
  awaited: text(),
  holdsFirstSteps: flag(),
  owedSince: optional(),
});

export const SCHEDULE = recordKind<Schedule>({
  name: "schedule",
  number: 30,
  level: 3,
  deletion: "by-command",
  isRestored: true,
  fields: {
    id: text(),
    when: WHEN_FIELD,
    timezone: word(),
    startsAt: number(),
    overlap: choice({ skip: 0, queue: 1, replace: 2, allow: 3 }),
    catchUpMax: number(),
    jitterMillis: number(),
    jobs: list(group<ScheduledJob>({ name: text(), spec: bytes(), secrets: list(word()) })),
    paused: flag(),
    principal: word(),
    mayUseAll: flag(),
    revision: number(),
    updatedAt: number(),
    nextAt: optional(),
    lastAt: number(),
    waiting: list(at),
    running: list(text<JobId>()),
    history: list(FIRING_FIELD),
    createdIndex: later(PIPELINES_LEVEL, 0 as Index, number()),
    parameters: later<string>(PIPELINES_LEVEL, "", text()),
    source: later<string>(PIPELINES_LEVEL, "", text()),
    noSuccessForMillis: later<number>(PIPELINES_LEVEL, 0, number()),
    runningForMillis: later<number>(PIPELINES_LEVEL, 0, number()),
    alertFailing: later<boolean>(V1_LEVEL, false, flag()),
    description: later<string>(V1_LEVEL, "", text()),
    manualWaiting: omittable(V1_LEVEL, list(at)),
    needs: omittable(V1_LEVEL, list(word())),
    except: omittable(V1_LEVEL, list(word())),
    blocked: omittable(V1_LEVEL, list(BLOCKED_RUN)),
    inheritsTimes: omittable(V1_LEVEL, flag()),
    webhook: omittable(V1_LEVEL, group<Webhook>({ verify: word(), secret: word() })),
    withOwnValues: omittable(NEEDS_LEVEL, list(at)),
    project: PROJECT_FIELD,
    keepMillis: omittable(KEEP_LEVEL, number()),
    keepRuns: omittable(KEEP_LEVEL, number()),
    failingRuns: omittable(MAIL_LEVEL, number()),
    doneBy: omittable(CARRY_LEVEL, word()),
    team: omittable(SHARING_LEVEL, word()),
    ownedSince: omittable(SHARING_LEVEL, number<Index>()),
    nextWall: omittable(ZONE_RULES_LEVEL, number()),
    remindMillis: omittable(REMINDERS_LEVEL, number()),
    accept: omittable(ACCEPT_LEVEL, word()),
    doneFrom: omittable(OUTCOMES_LEVEL, word()),
    deferred: omittable(DEFERRAL_LEVEL, list(at)),
    absence: omittable(DEFERRAL_LEVEL, ABSENCE),
    delayedAfter: omittable(DEFERRAL_LEVEL, number()),
  },
});
