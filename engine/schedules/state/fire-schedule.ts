import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import type { RunCause } from "../../model/jobs/run-cause.ts";
import { isFull } from "../../model/limits.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Outcome, Rejection } from "../../state/command.ts";
import { rejectFlowIds } from "../../state/flows/flow-ids.ts";
import { applyCancelJob } from "../../state/jobs/cancel-job.ts";
import { type LogCommand, summarize } from "../../state/log-command.ts";
import { parseEnum } from "../../state/parse-enum.ts";
import { withOwedWork } from "./absence.ts";
import { isStarved } from "./alerts/job-waits.ts";
import { missCauseOf, noteFiring } from "./alerts/watch-schedule.ts";
import { blockedRun, blockRun, unblocked, withheldRun } from "./blocked-runs.ts";
import { deferredTimes, dropDeferred, dropSurplusRun } from "./deferred-times.ts";
import { needsReview, needsStatus } from "./needs-status.ts";
import { activeJobs, isLive } from "./overlap.ts";
import { type Delay, deferral, overlapPolicy } from "./overlap-policy.ts";
import { scheduledToWire } from "./put-schedule.ts";
import { afterEarlyRun } from "./rewind-schedule.ts";
import { recordMetNeeds } from "./runs/met-needs.ts";
import { runAt } from "./runs/read-runs.ts";
import { recordDropped, recorded, recordReplacement } from "./runs/record-firing.ts";
import { hasDoneWork } from "./runs/run-state.ts";
import { recordedCalendar } from "./runs/scheduled-run.ts";
import { recordWallTime } from "./runs/wall-times.ts";
import { type NeededTime, SCHEDULE, type Schedule, type ScheduledJob } from "./schedule.ts";
import { startRun, withStartedRun } from "./start-run.ts";

/** Decides one scheduled time. The leader chose the job ids and the next time. */
export type FireSchedule = {
  readonly kind: "fire-schedule";
  readonly name: string;
  readonly revision: Index;
  /** The time is due, it was queued behind earlier jobs or for its needs, or a user requested it. */
  readonly cause: (typeof CAUSES)[number];
  readonly instant: UnixMillis;
  readonly nextAt: UnixMillis | null;
  /** The wall times of `instant` and `nextAt`, by the leader's rules. */
  readonly wallTime?: number | undefined;
  readonly nextWall?: number | undefined;
  /** The schedule's, as the leader knew it. With other rules, a decided time can look new. */
  readonly lastAt?: number | undefined;
  /** The first scheduled time that was missed and will not be caught up. */
  readonly missedAt: UnixMillis | null;
  /** How many times were missed from `missedAt` on, if more than one. */
  readonly missedCount?: number | undefined;
  /** Why `missedAt` was missed. Read it with `missCauseOf`. */
  readonly missCause?: MissCause | undefined;
  /** One for each job of the schedule. Empty if this time is missed too. */
  readonly jobIds: readonly JobId[];
  /** The id that `firingIds` derives the job ids from. With several jobs, the id of their flow. */
  readonly flowId: string;
  /** Whether the caller may run the schedules of other users. */
  readonly mayChangeAny: boolean;
  /** Replaces the schedule's jobs in a run that has its own parameter values. */
  readonly jobs?: readonly ScheduledJob[];
  /** For `due`: the latest time of each schedule that it needs. For `needs`: the substitutes. */
  readonly needs?: readonly NeededTime[];
  /** For `asked`: replaces the carried result as the run starts. */
  readonly previousResult?: string | undefined;
  /** The waiting job behind which the run is queued. */
  readonly anchorId?: string | undefined;
  /** The new value of the schedule's field, after a pause or an outage. */
  readonly delayedAfter?: number | undefined;
};

export type MissCause = (typeof MISS_CAUSES)[number];

const MISS_CAUSES = ["schedule-paused", "cluster-paused", "late"] as const;
const WHY_MISSED: Readonly<Record<MissCause, string>> = {
  "schedule-paused": "the schedule was paused",
  "cluster-paused": "the cluster was paused",
  late: "it could not be started in time",
};
const QUEUE_FULL = "too many earlier runs were waiting";
const CAUSES = ["due", "waiting", "asked", "needs"] as const;

export const FIRE_SCHEDULE: LogCommand<FireSchedule, "fireSchedule"> = {
  kind: "fire-schedule",
  level: 3,
  encode: (body) => ({
    ...body,
    nextAt: body.nextAt ?? undefined,
    missedAt: body.missedAt ?? undefined,
    jobs: (body.jobs ?? []).map(scheduledToWire),
    needs: (body.needs ?? []).map((one) => ({ ...one, at: one.at ?? undefined })),
  }),
  decode: ({ jobs, needs, missCause, ...message }) => ({
    kind: "fire-schedule",
    ...message,
    ...(jobs.length > 0 && { jobs }),
    ...(needs.length > 0 && {
      needs: needs.map((one) => ({ ...one, at: (one.at ?? null) as UnixMillis | null })),
    }),
    ...(missCause !== undefined && { missCause: parseEnum(MISS_CAUSES, missCause) }),
    cause: parseEnum(CAUSES, message.cause),
    revision: message.revision as Index,
    instant: message.instant as UnixMillis,
    nextAt: (message.nextAt ?? null) as UnixMillis | null,
    missedAt: (message.missedAt ?? null) as UnixMillis | null,
    jobIds: message.jobIds as JobId[],
  }),
  describe: ({ name, jobIds }) => `fire schedule ${name}: ${summarize(jobIds, String) || "missed"}`,
  apply: applyFireSchedule,
};

/**
 * Decides each scheduled time once, even if it is proposed twice. Overlap is checked here, where
 * every node gets the same result.
 */
function applyFireSchedule(applying: Applying, command: FireSchedule): Outcome {
  const { name, jobIds } = command;
  const known = applying.state.records(SCHEDULE).get(name);
  if (known === undefined) return applying.reject({ kind: "unknown-schedule", name });
  if (command.cause === "asked") {
    const { state } = applying;
    const taken = rejectFlowIds(state, known.principal, command);
    if (taken !== null) return applying.reject(taken);
    if (isSubmitted(applying, jobIds)) return applying.done(true);
  }
  const { regular, backfill } = activeJobs(applying.state, known);
  const request = { command, running: [...regular, ...backfill] };
  const rejection = reject(applying, known, request);
  if (rejection !== null) return applying.reject(rejection);
  const wasStarved = isStarved(applying, known, command);
  const schedule = { ...advance(applying, known, command), running: regular };
  const isDecided = jobIds.length === 0 || afterEarlyRun(applying, known, command);
  const decided = isDecided ? schedule : applyNeeds(applying, schedule, request);
  applying.put(SCHEDULE, withManualWaiting(decided, command));
  recordWallTime(applying, known, { at: command.instant, wallTime: command.wallTime });
  noteFiring(applying, known, { ...command, wasStarved });
  return applying.done();
}

/** Detects a retry of a manual run. */
const isSubmitted = ({ state }: Applying, [first]: readonly JobId[]): boolean =>
  first !== undefined && (state.jobs.has(first) || state.expired(first) !== undefined);

/** `running` includes the jobs of a backfill, which `Schedule.running` does not. */
type FireRequest = { readonly command: FireSchedule; readonly running: readonly JobId[] };

function reject(applying: Applying, schedule: Schedule, request: FireRequest): Rejection | null {
  const { name, cause, revision, instant, lastAt = schedule.lastAt } = request.command;
  if (revision === schedule.revision && lastAt === schedule.lastAt) {
    if (cause === "asked") return rejectRun(applying, schedule, request);
    const isNext =
      cause === "due" ? instant > schedule.lastAt : mayContinue(applying, schedule, request);
    if (isNext && !schedule.paused) return null;
  }
  return { kind: "firing-outdated", name };
}

function mayContinue({ state }: Applying, schedule: Schedule, request: FireRequest): boolean {
  const { cause, instant, needs: substitutes } = request.command;
  if (dropsDeferred(schedule, request.command)) return true;
  if (cause === "waiting") return instant === schedule.waiting[0] && request.running.length === 0;
  const run = blockedRun(schedule, instant);
  return (
    run !== undefined && needsReview(run, needsStatus(state, schedule, { ...run, substitutes }))
  );
}

const dropsDeferred = (schedule: Schedule, { cause, jobIds, instant }: FireSchedule): boolean =>
  cause === "waiting" && jobIds.length === 0 && deferredTimes(schedule).includes(instant);

function rejectRun(
  { principal }: Applying,
  schedule: Schedule,
  { command, running: [jobId] }: FireRequest,
): Rejection | null {
  const { name } = command;
  const actor = { principal, anyOwner: command.mayChangeAny };
  if (!mayAccess(actor, schedule)) return { kind: "not-your-schedule", name };
  // The queue holds only times, so a run with values of its own must start at once.
  const mayWait = command.jobs === undefined && command.previousResult === undefined;
  // A user who sees no job tends to ask again, and each request would run after an absence.
  const isRepeated = deferredTimes(schedule).length > 0 && schedule.manualWaiting !== undefined;
  if ((!mayWait || isRepeated) && jobId === undefined && schedule.waiting.length > 0) {
    return { kind: "runs-queued", name };
  }
  // A queued run would never start while the schedule is paused.
  const mayReplace = schedule.overlap === "replace" && !schedule.paused && mayWait;
  const mayBegin = jobId === undefined || schedule.overlap === "allow" || mayReplace;
  return mayBegin ? null : { kind: "schedule-still-runs", name, jobId };
}

/** Advances the schedule, so that this time cannot fire again. */
function advance(applying: Applying, known: Schedule, command: FireSchedule): Schedule {
  const { cause, instant, nextAt, missedAt, delayedAfter = known.delayedAfter } = command;
  const schedule = { ...known, delayedAfter };
  if (dropsDeferred(schedule, command)) return dropDeferred(applying, schedule, instant);
  const isSurplus = cause === "needs" && command.jobIds.length === 0;
  if (isSurplus && runAt(applying.state, schedule, instant)?.isDeferred)
    return dropSurplusRun(applying, schedule, instant);
  if (cause === "waiting") return { ...schedule, waiting: schedule.waiting.slice(1) };
  if (cause !== "due") return schedule;
  const next = { ...schedule, lastAt: instant, nextAt, nextWall: command.nextWall };
  // A leader that had not yet applied the last firing reports that time as missed.
  if (missedAt === null || missedAt <= schedule.lastAt) return next;
  const { missedCount: count = 1, jobIds } = command;
  const calendar = recordedCalendar(schedule);
  const missed =
    count > 1 ? { count, until: jobIds.length === 0 ? instant : instant - 1, calendar } : undefined;
  const missCause = missCauseOf(applying, schedule, { ...command, missedAt });
  return recorded(applying, next, {
    instant: missedAt,
    outcome: "missed",
    detail: WHY_MISSED[missCause],
    missed,
    drop: missCause === "late" ? "outage" : "waived",
  });
}

/** A time that is due waits for its needs before the overlap policy applies to it. */
function applyNeeds(applying: Applying, schedule: Schedule, request: FireRequest): Schedule {
  const { cause, instant: at, needs = [], nextAt } = request.command;
  if (cause === "due" && schedule.needs) return blockRun(applying, schedule, { at, needs, nextAt });
  const run = cause === "needs" ? blockedRun(schedule, at) : undefined;
  if (run === undefined) return decide(applying, schedule, request);
  const reviewed = { ...run, substitutes: needs };
  const withheld = withheldRun(applying, schedule, reviewed);
  if (withheld !== null) return withheld;
  recordMetNeeds(applying, schedule, reviewed);
  return decide(applying, unblocked(schedule, at), request);
}

/** Applies the overlap policy: starts the jobs, or records why they did not start. */
function decide(applying: Applying, schedule: Schedule, request: FireRequest): Schedule {
  const { command, running } = request;
  const { waiting } = schedule;
  const { instant } = command;
  const backfilled = afterBackfill(applying, schedule, command);
  if (backfilled !== null) return backfilled;
  const due = { instant, now: applying.at, cause: command.cause, unfinished: running };
  const overlap = overlapPolicy(applying.state, schedule, due);
  const delay = deferral(applying.state, schedule, { ...due, overlap });
  if (delay !== null) return defer(applying, schedule, { command, delay });
  const isBehindOthers = overlap === "queue" && command.cause !== "waiting" && waiting.length > 0;
  if (overlap === "allow" || (running.length === 0 && !isBehindOthers)) {
    return start(applying, schedule, command);
  }
  const skipped = {
    instant,
    outcome: "skipped",
    cause: runCause(schedule, command),
    detail: running[0] ?? "",
  } as const;
  if (overlap === "replace") return replace(applying, schedule, request);
  if (overlap === "skip" || isFull("waitingRuns", waiting.length))
    return recorded(applying, schedule, skipped);
  const queued = { ...schedule, waiting: [...waiting, instant] };
  return recorded(applying, queued, { ...skipped, outcome: "waiting" });
}

function defer(
  applying: Applying,
  schedule: Schedule,
  { command, delay }: { readonly command: FireSchedule; readonly delay: Delay },
): Schedule {
  const { instant } = command;
  const firing = { instant, cause: runCause(schedule, command), detail: "an earlier run" };
  if (isFull("waitingRuns", schedule.waiting.length))
    return recorded(applying, schedule, { ...firing, outcome: "skipped", detail: QUEUE_FULL });
  // With `none`, the time may become missed, and then nothing would take the place of that run.
  if (schedule.overlap === "replace" && schedule.catchUpMax > 0)
    cancelRunning(applying, schedule, command);
  const deferred = [...deferredTimes(schedule), ...(delay === "deferred" ? [instant] : [])];
  const queued = {
    ...schedule,
    waiting: [...schedule.waiting, instant],
    deferred: deferred.sort((a, b) => a - b),
  };
  return recorded(applying, withOwedWork(applying, queued), { ...firing, outcome: "waiting" });
}

/** A backfill can run a time before the schedule catches up with it. Null if none has. */
function afterBackfill(
  { state }: Applying,
  schedule: Schedule,
  { cause, instant }: FireSchedule,
): Schedule | null {
  if (cause === "asked") return null;
  const known = runAt(state, schedule, instant);
  return known?.state === "running" || hasDoneWork(known) ? schedule : null;
}

/** Cancels the previous run, but not the runs of a backfill. */
function replace(applying: Applying, schedule: Schedule, request: FireRequest): Schedule {
  const { command, running } = request;
  const { instant } = command;
  cancelRunning(applying, schedule, command);
  if (!running.some((jobId) => isLive(applying.state, jobId))) {
    return start(applying, { ...schedule, running: [] }, command);
  }
  const firing = {
    instant,
    outcome: "waiting",
    cause: runCause(schedule, command),
    detail: running[0] ?? "",
  } as const;
  recordDropped(applying, schedule, {
    times: schedule.waiting,
    detail: "a later run replaced it",
    drop: command.cause === "asked" ? "cancelled" : "replaced",
  });
  return recorded(applying, { ...schedule, waiting: [instant] }, firing);
}

/** A run that a user replaces with a manual one counts as cancelled by that user. */
function cancelRunning(applying: Applying, schedule: Schedule, { cause }: FireSchedule): void {
  for (const jobId of schedule.running) {
    const at = applying.state.jobs.get(jobId)?.scheduled?.at;
    if (at !== undefined && cause !== "asked") recordReplacement(applying, schedule, at);
    applyCancelJob(applying, { kind: "cancel-job", jobId });
  }
}

function start(applying: Applying, schedule: Schedule, command: FireSchedule): Schedule {
  const { instant, flowId, jobIds, jobs } = command;
  const hasOwnValues = jobs !== undefined;
  const at = timeOfRun(applying.state, schedule, command);
  const rejection = startRun(applying, {
    definition: schedule,
    cause: runCause(schedule, command),
    key: { at, runId: flowId, jobIds },
    parameters: { jobs },
    previousResult: command.previousResult,
    anchorId: command.anchorId,
    hasOwnValues,
  });
  if (rejection === null) return withStartedRun(schedule, jobIds);
  return recorded(applying, schedule, {
    instant,
    outcome: "refused",
    cause: runCause(schedule, command),
    detail: rejection.detail,
  });
}

/** Of two manual runs that were requested in one millisecond, neither replaces the other. */
function timeOfRun(
  view: ClusterView,
  schedule: Schedule,
  { cause, instant }: FireSchedule,
): UnixMillis {
  if (cause !== "asked") return instant;
  let at = instant;
  while (runAt(view, schedule, at) !== undefined) at = (at + 1) as UnixMillis;
  return at;
}

function runCause({ manualWaiting, needs }: Schedule, { cause, instant }: FireSchedule): RunCause {
  if (cause === "asked" || manualWaiting?.includes(instant)) return "manual";
  return needs === undefined ? "time" : "needs";
}

/** The queue holds only times, so the manual runs among them are listed separately. */
function withManualWaiting(schedule: Schedule, { cause, instant }: FireSchedule): Schedule {
  const manual = [...(schedule.manualWaiting ?? []), ...(cause === "asked" ? [instant] : [])];
  const queued = manual.filter((at) => schedule.waiting.includes(at));
  return { ...schedule, manualWaiting: queued.length === 0 ? undefined : queued };
}
