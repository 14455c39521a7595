import {
  CARRY_LEVEL,
  KEEP_ALERT_LEVEL,
  OUTCOMES_LEVEL,
  RUN_RECORDS_LEVEL,
  SUCCESS_LEVEL,
  ZONE_RULES_LEVEL,
} from "../../model/feature-level.ts";
import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import type { Remark } from "../../model/notes/run-remarks.ts";
import type { RunOutcome } from "../../model/run-outcome.ts";
import type { Timing } from "../../model/schedule.ts";
import type { RunCause } from "../../model/triggers/triggers.ts";
import type { FlowState } from "../flows/flow-state.ts";
import { type FiringOutcome, type Schedule, WHEN_FIELD } from "../schedules/schedule.ts";
import type { FieldsOf } from "../store/later-fields.ts";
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
import { indexedKind, recordKind } from "../store/record-kind.ts";
import { RunIndex } from "./run-index.ts";

/** Identifies the runs of a schedule, also after its removal. */
export type HistoryKey = Pick<Schedule, "id" | "createdIndex">;

/** `unknown`: it started below `RUN_RECORDS_LEVEL`, and its result was lost before the upgrade. */
type StartedState = FlowState | "unknown";
export type RunState = StartedState | Exclude<FiringOutcome, "started">;

/** What became of one scheduled time. A rerun amends it, and a backfill replaces it (ADR-0081). */
export type ScheduledRun = {
  readonly id: string;
  readonly schedule: string;
  readonly createdIndex: Index;
  readonly at: UnixMillis;
  /** With `at`, it gives the date that the jobs saw. This and the next two are empty if unknown. */
  readonly timezone: string;
  readonly cause: RunCause | "";
  /** The `definitionVersion` that it started with. */
  readonly version: string;
  readonly state: RunState;
  /** With `jobCount`, it gives the ids of the jobs that it started with. */
  readonly runId: string;
  readonly jobCount: number;
  /** Its newest flow; empty for the run of a single job. */
  readonly flowId: string;
  readonly submittedAt: number | null;
  /** The first start and the last end of the jobs that count, as of its latest result. */
  readonly startedAt: number | null;
  readonly finishedAt: number | null;
} & Partial<RareFields>;

type RareFields = {
  /** Why it did not start. Of a backfill's run: why the regular run was rejected after it. */
  readonly detail: string | undefined;
  /** The part of its duration in which it had finished and had not yet been rerun. */
  readonly idleMillis: number | undefined;
  /** The attempts after the first, of the jobs and elements that count. */
  readonly retries: number | undefined;
  readonly failedStep: string | undefined;
  /** The first steps whose dependencies have newer work. The steps after them are not listed. */
  readonly outOfDate: readonly string[] | undefined;
  /** The latest rerun that counts: a job or a flow. */
  readonly rerunId: string | undefined;
  /** The earlier runs of this time, oldest first. */
  readonly replaced: readonly ReplacedRun[] | undefined;
  readonly missed: MissedTimes | undefined;
  /** Its parameter values differ from the defaults. */
  readonly hasOwnValues: boolean | undefined;
  /** The names of those parameters. */
  readonly chosenParameters: readonly string[] | undefined;
  /** The jobs that it started with, if the upgrade found them without `runId`. */
  readonly jobIds: readonly JobId[] | undefined;
  /** It completed with nothing to do, or was skipped because the runs that it needs did. */
  readonly isEmpty: boolean | undefined;
  /** It was skipped because a run that it needs, directly or not, is on an excepted date. */
  readonly isExcepted: boolean | undefined;
  /** The value of `NL_PREVIOUS_AT`. */
  readonly previousAt: UnixMillis | undefined;
  /** Set if it started with a step that has `carry`. */
  readonly carry: Carry | undefined;
  /** The `CarriedValue` that its jobs receive, and the last that it stored. */
  readonly receivedId: string | undefined;
  readonly storedId: string | undefined;
  /** A node has deleted the last copy of some of its artifacts, for lack of space. */
  readonly hasLostFiles: boolean | undefined;
  /** What the clocks of its zone showed at `at`, by the rules of the leader that decided it. */
  readonly wallTime: number | undefined;
  readonly remarks: readonly Remark[] | undefined;
  /** It completed, and would have moved the cursor but for its first remark. */
  readonly isCursorHeld: boolean | undefined;
  /** The `CarriedValue` at which its time ended, if a backfill or a replaced run returned it. */
  readonly resultId: string | undefined;
  /** Why it completed without delivering its range. It is also the first remark. */
  readonly heldBy: Remark | undefined;
  /** While a rerun or backfill is under way: the outcome that its time had before. */
  readonly standing: RunOutcome | undefined;
  /** It is held or running after a rerun, but had advanced `NL_PREVIOUS_AT` before. */
  readonly hadAdvanced: boolean | undefined;
};

type Carry = { readonly startedIndex: Index; readonly mayStore: boolean };

/** Why a time was skipped without anything being wrong. */
export type Excuse = Pick<ScheduledRun, "isEmpty" | "isExcepted">;

type ReplacedRun = { readonly runId: string; readonly state: RunState };

/** Consecutive missed times share the record of the first. None is later than `until`. */
export type MissedTimes = {
  readonly count: number;
  readonly until: number;
  /** Gives these times, also after an edit of the schedule. */
  readonly calendar: Timing & { readonly except: readonly string[] };
};

export function recordedCalendar(schedule: Schedule): MissedTimes["calendar"] {
  const { when, timezone, startsAt, except = [] } = schedule;
  return { when, timezone, startsAt, except };
}

const MISSED_TIMES = group<MissedTimes>({
  count: number(),
  until: number(),
  calendar: group<MissedTimes["calendar"]>({
    when: WHEN_FIELD,
    timezone: word(),
    startsAt: number(),
    except: list(word()),
  }),
});

const STATE = choice<RunState>({
  waiting: 0,
  skipped: 1,
  missed: 2,
  refused: 3,
  running: 4,
  completed: 5,
  failed: 6,
  cancelled: 7,
  unknown: 8,
});

const REMARK = group<Remark>({ kind: word(), step: word(), cause: text(), others: list(text()) });

const RARE_FIELDS: FieldsOf<RareFields> = {
  detail: omittable(RUN_RECORDS_LEVEL, text()),
  idleMillis: omittable(RUN_RECORDS_LEVEL, number()),
  failedStep: omittable(RUN_RECORDS_LEVEL, word()),
  outOfDate: omittable(RUN_RECORDS_LEVEL, list(word())),
  rerunId: omittable(RUN_RECORDS_LEVEL, text()),
  replaced: omittable(RUN_RECORDS_LEVEL, list(group<ReplacedRun>({ runId: text(), state: STATE }))),
  missed: omittable(RUN_RECORDS_LEVEL, MISSED_TIMES),
  hasOwnValues: omittable(RUN_RECORDS_LEVEL, flag()),
  jobIds: omittable(RUN_RECORDS_LEVEL, list(text<JobId>())),
  isEmpty: omittable(CARRY_LEVEL, flag()),
  isExcepted: omittable(CARRY_LEVEL, flag()),
  previousAt: omittable(CARRY_LEVEL, number<UnixMillis>()),
  carry: omittable(CARRY_LEVEL, group<Carry>({ startedIndex: number(), mayStore: flag() })),
  receivedId: omittable(CARRY_LEVEL, text()),
  storedId: omittable(CARRY_LEVEL, text()),
  hasLostFiles: omittable(KEEP_ALERT_LEVEL, flag()),
  wallTime: omittable(ZONE_RULES_LEVEL, number()),
  remarks: omittable(SUCCESS_LEVEL, list(REMARK)),
  isCursorHeld: omittable(SUCCESS_LEVEL, flag()),
  resultId: omittable(SUCCESS_LEVEL, text()),
  chosenParameters: omittable(SUCCESS_LEVEL, list(word())),
  retries: omittable(SUCCESS_LEVEL, number()),
  heldBy: omittable(OUTCOMES_LEVEL, REMARK),
  standing: omittable(OUTCOMES_LEVEL, word<RunOutcome>()),
  hadAdvanced: omittable(OUTCOMES_LEVEL, flag()),
};
const RARE_NAMES = Object.keys(RARE_FIELDS) as readonly (keyof RareFields)[];

const FIELDS: FieldsOf<ScheduledRun> = {
  id: text(),
  schedule: word(),
  createdIndex: number(),
  at: number(),
  timezone: word(),
  cause: word(),
  version: word(),
  state: STATE,
  runId: text(),
  jobCount: number(),
  flowId: text(),
  submittedAt: optional(),
  startedAt: optional(),
  finishedAt: optional(),
  ...RARE_FIELDS,
};

const kind = recordKind<ScheduledRun>({
  name: "scheduled-run",
  number: 90,
  level: RUN_RECORDS_LEVEL,
  deletion: "by-command",
  isRestored: true,
  fields: FIELDS,
});

export const SCHEDULED_RUN = indexedKind<ScheduledRun, RunIndex>(
  { ...kind, read: (reader, level) => compactRun(kind.read(reader, level)) },
  () => new RunIndex(),
);

/** A successful record that a rerun has opened again. It is kept until its time succeeds anew. */
export const EARLIER_SUCCESS = indexedKind<ScheduledRun, RunIndex>(
  recordKind<ScheduledRun>({
    name: "earlier-success",
    number: 111,
    level: SUCCESS_LEVEL,
    deletion: "by-command",
    isRestored: true,
    fields: FIELDS,
  }),
  () => new RunIndex(),
);

/** Only schedules from below `PIPELINES_LEVEL` share their index. Joining yields one flat string. */
export const runRecordId = ({ id, createdIndex }: HistoryKey, at: number): string =>
  [createdIndex === 0 ? ` ${id}` : createdIndex.toString(32), at.toString(32)].join(" ");

/** A record with no facts but its time. */
export const blankRun = (key: HistoryKey, at: UnixMillis): ScheduledRun => ({
  id: runRecordId(key, at),
  schedule: key.id,
  createdIndex: key.createdIndex,
  at,
  timezone: "",
  cause: "",
  version: "",
  state: "unknown",
  runId: "",
  jobCount: 0,
  flowId: "",
  submittedAt: null,
  startedAt: null,
  finishedAt: null,
});

/** An equal record for the table. A literal takes about half the memory of a spread object. */
export function compactRun(run: ScheduledRun): ScheduledRun {
  const compact = {
    id: run.id,
    schedule: run.schedule,
    createdIndex: run.createdIndex,
    at: run.at,
    timezone: run.timezone,
    cause: run.cause,
    version: run.version,
    state: run.state,
    runId: run.runId,
    jobCount: run.jobCount,
    flowId: run.flowId === run.runId ? run.runId : run.flowId,
    submittedAt: run.submittedAt,
    startedAt: run.startedAt,
    finishedAt: run.finishedAt,
  };
  for (const name of RARE_NAMES) {
    if (run[name] !== undefined) Object.assign(compact, { [name]: run[name] });
  }
  return compact;
}
