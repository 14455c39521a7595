import {
  CARRY_LEVEL,
  KEEP_ALERT_LEVEL,
  LATER_NEED_LEVEL,
  MET_NEEDS_LEVEL,
  OUTCOMES_LEVEL,
  OVERDUE_LEVEL,
  OWED_TIMES_LEVEL,
  RUN_RECORDS_LEVEL,
  SUCCESS_LEVEL,
  ZONE_RULES_LEVEL,
} from "../../../model/feature-level.ts";
import type { Index, JobId, UnixMillis } from "../../../model/ids.ts";
import type { RunCause } from "../../../model/jobs/run-cause.ts";
import type { FlowState } from "../../../state/flows/flow-state.ts";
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
import { indexedKind, recordKind } from "../../../state/store/record-kind.ts";
import type { RunOutcome } from "../../model/run-outcome.ts";
import type { Remark } from "../../model/run-remarks.ts";
import type { Timing } from "../../model/schedule.ts";
import { type FiringOutcome, NEEDED_TIME, type Schedule, WHEN_FIELD } from "../schedule.ts";
import { RunIndex } from "./run-index.ts";

/** Identifies the runs of a schedule, also after its removal. */
export type HistoryKey = Pick<Schedule, "id" | "createdIndex">;

/** `unknown`: it started below `RUN_RECORDS_LEVEL`, and its result was lost before the upgrade. */
type StartedState = FlowState | "unknown";
export type RunState = StartedState | Exclude<FiringOutcome, "started">;

/** What became of one scheduled time. A rerun amends it, and a backfill replaces it (ADR-0081). */
export type ScheduledRun = RecordOf<typeof FIELDS>;

type Carry = { readonly startedIndex: Index; readonly mayStore: boolean };

/** Why a time was skipped without anything being wrong. */
export type Excuse = Pick<ScheduledRun, "isEmpty" | "isExcepted">;

/**
 * Why a time did not get a result from a run of its own.
 *
 * - `outage`: no leader decided it in time. `absence`: its nodes were away.
 * - `replaced`: a later run took its place. `skipped`: every other reason.
 * - `cancelled`: a user's decision, which is a result.
 * - `edited`: a change of the times has removed it. `waived`: it was not due otherwise, as in a pause.
 */
export type Drop =
  "outage" | "absence" | "replaced" | "skipped" | "cancelled" | "edited" | "waived";

/** The run of a needed schedule. `id` is that of its flow, or of its only job. */
export type MetNeed = { readonly schedule: string; readonly at: UnixMillis; readonly id: string };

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

const RARE_FIELDS = {
  /** Why it did not start. Of a backfill's run: why the regular run was rejected after it. */
  detail: omittable(RUN_RECORDS_LEVEL, text()),
  /** The part of its duration in which it had finished and had not yet been rerun. */
  idleMillis: omittable(RUN_RECORDS_LEVEL, number()),
  failedStep: omittable(RUN_RECORDS_LEVEL, word()),
  /** The first steps whose dependencies have newer work. The steps after them are not listed. */
  outOfDate: omittable(RUN_RECORDS_LEVEL, list(word())),
  /** The latest rerun that counts: a job or a flow. */
  rerunId: omittable(RUN_RECORDS_LEVEL, text()),
  /** The earlier runs of this time, oldest first. */
  replaced: omittable(RUN_RECORDS_LEVEL, list(group<ReplacedRun>({ runId: text(), state: STATE }))),
  missed: omittable(RUN_RECORDS_LEVEL, MISSED_TIMES),
  /** Its parameter values differ from the defaults. */
  hasOwnValues: omittable(RUN_RECORDS_LEVEL, flag()),
  /** The jobs that it started with, if the upgrade found them without `runId`. */
  jobIds: omittable(RUN_RECORDS_LEVEL, list(text<JobId>())),
  /** It completed with nothing to do, or was skipped because the runs that it needs did. */
  isEmpty: omittable(CARRY_LEVEL, flag()),
  /** It was skipped because a run that it needs, directly or not, is on an excepted date. */
  isExcepted: omittable(CARRY_LEVEL, flag()),
  /** The value of `NL_PREVIOUS_AT`. */
  previousAt: omittable(CARRY_LEVEL, number<UnixMillis>()),
  /** Set if it started with a step that has `carry`. */
  carry: omittable(CARRY_LEVEL, group<Carry>({ startedIndex: number(), mayStore: flag() })),
  /** The `CarriedValue` that its jobs receive, and the last that it stored. */
  receivedId: omittable(CARRY_LEVEL, text()),
  storedId: omittable(CARRY_LEVEL, text()),
  /** A node has deleted the last copy of some of its artifacts, for lack of space. */
  hasLostFiles: omittable(KEEP_ALERT_LEVEL, flag()),
  /** What the clocks of its zone showed at `at`, by the rules of the leader that decided it. */
  wallTime: omittable(ZONE_RULES_LEVEL, number()),
  remarks: omittable(SUCCESS_LEVEL, list(REMARK)),
  /** It completed, and would have moved the cursor but for its first remark. */
  isCursorHeld: omittable(SUCCESS_LEVEL, flag()),
  /** The `CarriedValue` at which its time ended, if a backfill or a replaced run returned it. */
  resultId: omittable(SUCCESS_LEVEL, text()),
  /** With `hasOwnValues`: the names of the parameters that differ. */
  chosenParameters: omittable(SUCCESS_LEVEL, list(word())),
  /** The attempts after the first, of the jobs and elements that count. */
  retries: omittable(SUCCESS_LEVEL, number()),
  /** Why it completed without delivering its range. It is also the first remark. */
  heldBy: omittable(OUTCOMES_LEVEL, REMARK),
  /** While a rerun or backfill is under way: the outcome that its time had before. */
  standing: omittable(OUTCOMES_LEVEL, word<RunOutcome>()),
  /** It is held or running after a rerun, but had advanced `NL_PREVIOUS_AT` before. */
  hadAdvanced: omittable(OUTCOMES_LEVEL, flag()),
  /** Read it with `dropOf`: a run that is being replaced has it already, and may still complete. */
  drop: omittable(OVERDUE_LEVEL, word<Drop>()),
  /** While it waits for its needs: the next time of its schedule. */
  followsUntil: omittable(LATER_NEED_LEVEL, number()),
  /** What it had waited for, if it was skipped because later polls had caught up with a failed one. */
  passedNeeds: omittable(LATER_NEED_LEVEL, list(NEEDED_TIME)),
  /** While it waits for its needs: it became due during an absence, so `catch_up` applies to it. */
  isDeferred: omittable(OWED_TIMES_LEVEL, flag()),
  /** The runs that have released it. */
  metNeeds: omittable(
    MET_NEEDS_LEVEL,
    list(group<MetNeed>({ schedule: word(), at: number(), id: text() })),
  ),
};
const RARE_NAMES = Object.keys(RARE_FIELDS) as readonly (keyof typeof RARE_FIELDS)[];

const FIELDS = {
  id: text(),
  schedule: word(),
  createdIndex: number<Index>(),
  at: number<UnixMillis>(),
  /** With `at`, it gives the date that the jobs saw. This and the next two are empty if unknown. */
  timezone: word(),
  cause: word<RunCause | "">(),
  /** The `definitionVersion` that it started with. */
  version: word(),
  state: STATE,
  /** With `jobCount`, it gives the ids of the jobs that it started with. */
  runId: text(),
  jobCount: number(),
  /** Its newest flow; empty for the run of a single job. */
  flowId: text(),
  submittedAt: optional(),
  /** The first start and the last end of the jobs that count, as of its latest result. */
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
