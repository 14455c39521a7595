import { timeWithOffset } from "../../lib/time/local-time.ts";
import { PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Outcome } from "../../state/command.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { BACKFILL, type Backfill, type LackingNeed, rerunsSteps } from "./backfill.ts";
import { activeJobs, isLive } from "./overlap.ts";
import { hasSucceeded, runAt } from "./runs/read-runs.ts";
import { isEmptyRerun } from "./runs/run-state.ts";
import { recordWallTime } from "./runs/wall-times.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";
import { firingIds, type RunRejection, startRun } from "./start-run.ts";

/** Counts the finished runs, and starts or skips one time if the backfill's cursor is still there. */
export type AdvanceBackfill = {
  readonly kind: "advance-backfill";
  readonly name: string;
  readonly backfillId: string;
  readonly instant: UnixMillis | null;
  /** The time after `instant`, which the leader computed. Null after the last one. */
  readonly nextAt: UnixMillis | null;
  readonly runId: JobId;
  /** That of `instant` in the backfill's time zone, by the leader's rules. */
  readonly wallTime?: number | undefined;
  /** The leader has found that this need will have no success for `instant`. */
  readonly unmetNeed?: string | undefined;
};

/** The need that keeps the next time of a backfill from starting. It takes the calendar to find it. */
export type FindAwaitedNeed = (view: ClusterView, backfill: Backfill) => LackingNeed | undefined;

export const ADVANCE_BACKFILL: LogCommand<AdvanceBackfill, "advanceBackfill"> = {
  kind: "advance-backfill",
  level: PIPELINES_LEVEL,
  encode: (body) => ({
    ...body,
    instant: body.instant ?? undefined,
    nextAt: body.nextAt ?? undefined,
  }),
  decode: (message) => ({
    kind: "advance-backfill",
    ...message,
    instant: (message.instant ?? null) as UnixMillis | null,
    nextAt: (message.nextAt ?? null) as UnixMillis | null,
    runId: message.runId as JobId,
  }),
  describe: ({ name }) => `advance the backfill of schedule ${name}`,
  apply: applyAdvanceBackfill,
};

/** Whether an `advance-backfill` command would do anything now. */
export const canAdvance = (view: ClusterView, schedule: Schedule, backfill: Backfill): boolean =>
  countFinishedRuns(view, schedule, backfill).running.length < backfill.running.length ||
  mayTakeNext(view, schedule, backfill);

export function countFinishedRuns(
  view: ClusterView,
  schedule: Schedule,
  backfill: Backfill,
): Backfill {
  let { completed, failed, empty, held } = backfill;
  const running: Backfill["running"][number][] = [];
  for (const run of backfill.running) {
    const state = stateOfRun(view, schedule, run);
    if (state === "running") running.push(run);
    else if (state === "completed" || state === "empty" || state === "held") completed += 1;
    else failed += 1;
    if (state === "empty") empty = (empty ?? 0) + 1;
    if (state === "held") held = (held ?? 0) + 1;
  }
  return { ...backfill, running, completed, failed, empty, held };
}

function stateOfRun(
  view: ClusterView,
  schedule: Schedule,
  { at, runId }: Backfill["running"][number],
): string | undefined {
  const run = runAt(view, schedule, at);
  if (run !== undefined && isEmptyRerun(run, runId)) return "empty";
  // The regular run of a time replaces that of a backfill only if it has not succeeded.
  if (run?.runId !== runId) return "failed";
  if (run.isEmpty) return "empty";
  return run.isCursorHeld ? "held" : run.state;
}

function applyAdvanceBackfill(applying: Applying, command: AdvanceBackfill): Outcome {
  return advanceBackfill(applying, command, (schedule, backfill, instant) => {
    const { nextAt, runId, unmetNeed } = command;
    if (backfill.obeysNeeds && unmetNeed !== undefined) {
      const time = timeWithOffset(instant, (command.wallTime ?? instant) - instant);
      return stopped(backfill, `it needs ${unmetNeed}, which has not succeeded for ${time}`);
    }
    // The leader proposes `backfill-steps` for this time.
    if (rerunsSteps(backfill)) return backfill;
    if (skipsTime(applying.state, schedule, backfill)) {
      return { ...backfill, nextAt, skipped: backfill.skipped + 1, detail: "" };
    }
    const jobIds = firingIds(runId, schedule.jobs.length);
    const key = { at: instant, runId, jobIds };
    // In a time zone that the schedule was given since, the instant can have another date.
    const { timezone } = backfill;
    const definition = { ...schedule, timezone };
    const rejection = startRun(applying, { definition, cause: "backfill", key });
    recordWallTime(applying, definition, { at: instant, wallTime: command.wallTime });
    return withRun(backfill, { at: instant, runId, nextAt }, rejection);
  });
}

/** Whether the next time of a backfill needs no run. */
export function skipsTime(view: ClusterView, schedule: Schedule, backfill: Backfill): boolean {
  const { nextAt: at, rerun, exceptions } = backfill;
  if (at === null || rerun) return false;
  const isDone = hasSucceeded(view, schedule, at) && !exceptions?.repeated.includes(at);
  return isDone || exceptions?.skipped.includes(at) === true;
}

/** Counts the finished runs, and calls `takeNext` if `instant` is the next time and may start. */
export function advanceBackfill(
  applying: Applying,
  { name, backfillId, instant }: Pick<AdvanceBackfill, "name" | "backfillId" | "instant">,
  takeNext: (schedule: Schedule, backfill: Backfill, instant: UnixMillis) => Backfill,
): Outcome {
  const { state } = applying;
  const schedule = state.records(SCHEDULE).get(name);
  const known = state.records(BACKFILL).get(name);
  if (schedule === undefined || known?.backfillId !== backfillId || known.state !== "running") {
    return applying.done(true);
  }
  let backfill = countFinishedRuns(state, schedule, known);
  if (instant !== null && instant === backfill.nextAt && mayTakeNext(state, schedule, backfill)) {
    backfill = mayAccess(backfill, schedule)
      ? takeNext(schedule, backfill, instant)
      : stopped(backfill, "the schedule has a new owner");
  }
  const isFinished = backfill.nextAt === null && backfill.running.length === 0;
  const result = backfill.failed === 0 ? "completed" : "failed";
  applying.put(BACKFILL, isFinished ? { ...backfill, state: result } : backfill);
  return applying.done();
}

/** Regular runs go first, unless the schedule allows overlap. No time ever overlaps itself. */
export function mayTakeNext(view: ClusterView, schedule: Schedule, backfill: Backfill): boolean {
  const { nextAt, running, maxParallel } = backfill;
  if (nextAt === null || running.length >= maxParallel) return false;
  const jobIds = view.scheduledJobs(schedule).byTime.get(nextAt) ?? [];
  if ([...jobIds].some((jobId) => isLive(view, jobId))) return false;
  if (schedule.overlap === "allow") return true;
  const hasQueue = schedule.waiting.length > 0 && !schedule.paused;
  return !hasQueue && activeJobs(view, schedule).regular.length === 0;
}

/** The backfill after its next run was submitted, or rejected. */
export function withRun(
  backfill: Backfill,
  { nextAt, ...run }: Backfill["running"][number] & Pick<Backfill, "nextAt">,
  rejection: RunRejection | null,
): Backfill {
  if (rejection === null) {
    return { ...backfill, nextAt, running: [...backfill.running, run], detail: "" };
  }
  const { detail, isTemporary } = rejection;
  return isTemporary ? { ...backfill, detail } : stopped(backfill, detail);
}

/** Runs that have started continue as regular runs. */
const stopped = (backfill: Backfill, detail: string): Backfill => ({
  ...backfill,
  state: "stopped",
  running: [],
  detail,
});
