import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import type { Overlap, Timing, When } from "../../model/schedule.ts";
import {
  bytes,
  choice,
  type Field,
  flag,
  group,
  list,
  number,
  optional,
  text,
  word,
} from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** What a schedule submits; the id is chosen each time. */
export type ScheduledJob = {
  readonly name: string;
  readonly spec: Uint8Array;
  /** Names of those in the spec. */
  readonly secrets: readonly string[];
};

/** What became of one instant. */
export type Firing = {
  /** Of `missed` ones: the first. */
  readonly instant: UnixMillis;
  readonly outcome: FiringOutcome;
  readonly jobIds: readonly JobId[];
  /** Why not, in a word or by a job's id. */
  readonly detail: string;
};

export type FiringOutcome = "started" | "waiting" | "skipped" | "missed" | "refused";

/** What its owner says of it. */
export type ScheduleSpec = Timing & {
  readonly overlap: Overlap;
  /** Of the instants that nobody could start in time, so many of the newest start late. */
  readonly catchUpMax: number;
  /** Each instant starts later by a part of this, the same whoever leads. */
  readonly jitterMillis: number;
  readonly jobs: readonly ScheduledJob[];
};

export type Schedule = ScheduleSpec & {
  /** Its name. */
  readonly id: string;
  readonly paused: boolean;
  /** Whose it is: its jobs are theirs. */
  readonly principal: string;
  /** They were an administrator when they said so, who may have every secret. */
  readonly mayUseAll: boolean;
  /** The entry that changed it last: what was planned before does not hold any more. */
  readonly revision: Index;
  readonly updatedAt: UnixMillis;
  /** Null: never again. */
  readonly nextAt: UnixMillis | null;
  /** The newest instant that was decided: none before it comes again. */
  readonly lastAt: UnixMillis;
  /** Instants that start when the jobs before them are over. */
  readonly waiting: readonly UnixMillis[];
  /** Jobs of it that were not over when last looked at. */
  readonly running: readonly JobId[];
  /** The newest instants, oldest first. */
  readonly history: readonly Firing[];
};

const WHEN_KINDS = choice<When["kind"]>({ cron: 0, every: 1, at: 2 });
const at = number<UnixMillis>();

const when: Field<When> = {
  write(writer, value) {
    WHEN_KINDS.write(writer, value.kind);
    if (value.kind === "cron") writer.text(value.cron);
    else writer.number(value.kind === "every" ? value.everyMillis : value.at);
  },
  read(reader) {
    const kind = WHEN_KINDS.read(reader);
    if (kind === "cron") return { kind, cron: reader.text() };
    return kind === "every"
      ? { kind, everyMillis: reader.number() }
      : { kind, at: at.read(reader) };
  },
  feed(hasher, value) {
    WHEN_KINDS.feed(hasher, value.kind);
    if (value.kind === "cron") hasher.text(value.cron);
    else hasher.number(value.kind === "every" ? value.everyMillis : value.at);
  },
  since: null,
};

const outcome = choice<FiringOutcome>({
  started: 0,
  waiting: 1,
  skipped: 2,
  missed: 3,
  refused: 4,
});

export const SCHEDULE = recordKind<Schedule>({
  name: "schedule",
  number: 30,
  level: 3,
  goes: "by-command",
  isRestored: true,
  fields: {
    id: text(),
    when,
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
    history: list(
      group<Firing>({ instant: at, outcome, jobIds: list(text<JobId>()), detail: text() }),
    ),
  },
});
