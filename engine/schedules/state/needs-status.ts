import { utcTime } from "../../lib/time/local-time.ts";
import { pausedMillis } from "../../state/cluster/pause.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { needObstacle, validNeed } from "./may-need.ts";
import {
  isCaughtUp,
  neededRun,
  neededState,
  pastDroppedTime,
  pastEmptyRuns,
} from "./needed-run.ts";
import { hasSucceeded, runAt } from "./runs/read-runs.ts";
import type { Excuse, RunState } from "./runs/scheduled-run.ts";
import { movedNeed } from "./runs/wall-times.ts";
import { type BlockedRun, type NeededTime, SCHEDULE, type Schedule } from "./schedule.ts";

/** The first of these that applies to any needed run applies to the run that waits. */
const KINDS = ["skipped", "stuck", "waiting", "ready"] as const;

export type NeedsStatus = {
  readonly kind: (typeof KINDS)[number];
  /** What the run waits for, or why it is skipped. */
  readonly detail: string;
  /** The needed run that `detail` is about. */
  readonly needed?: NeededTime;
  readonly excuse?: Excuse;
};

/** A waiting run, with the result of `substitutesFor`. */
export type ReviewedRun = BlockedRun & { readonly substitutes?: readonly NeededTime[] | undefined };

const READY: NeedsStatus = { kind: "ready", detail: "" };

/** The leader calls it to learn whether an entry is needed, and apply calls it again to decide. */
export function needsStatus(view: ClusterView, schedule: Schedule, run: ReviewedRun): NeedsStatus {
  const [status = READY] = statusOfEachNeed(view, schedule, run);
  const isOverdue = status.kind === "waiting" && schedule.lastAt > run.since;
  const wasPaused = isOverdue && pausedMillis(view, run.since, schedule.lastAt) > 0;
  return isOverdue && !wasPaused ? { ...status, kind: "stuck" } : status;
}

/** The one that decides comes first. */
export function statusOfEachNeed(
  view: ClusterView,
  schedule: Schedule,
  run: ReviewedRun,
): readonly NeedsStatus[] {
  // A backfill has run this time in its place.
  if (hasSucceeded(view, schedule, run.at)) return [];
  const met = metBySubstitutes(view, schedule, run);
  return (
    run.needs
      .filter((needed) => schedule.needs?.includes(needed.schedule))
      .map((needed) => movedNeed(view, { schedule, at: run.at }, needed))
      // A backfill can add a run between the one that was found and the time of this one.
      .map((needed) => neededRun(view, needed, run.at))
      .map((needed) => pastEmptyRuns(view, needed, { dependent: schedule, at: run.at }))
      .map((needed) => pastDroppedTime(view, needed, { dependent: schedule, at: run.at }))
      .map((needed): NeedsStatus => ({ ...neededStatus(view, schedule, needed), needed }))
      .concat(addedNeeds(view, schedule, run))
      .filter(({ needed }) => !met.includes(needed?.schedule ?? ""))
      .sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind))
  );
}

/** Whether a run with this status must be started, skipped or reported now. */
export const needsReview = (run: BlockedRun, { kind, detail }: NeedsStatus): boolean =>
  kind === "stuck" ? detail !== run.reported : kind !== "waiting";

/** A run that was due before a need was added has no time for it. Only a substitute meets it. */
function addedNeeds(view: ClusterView, schedule: Schedule, run: BlockedRun): NeedsStatus[] {
  return (schedule.needs ?? [])
    .filter((name) => !run.needs.some((needed) => needed.schedule === name))
    .map((name) => ({
      kind: "stuck",
      detail: addedDetail(view, schedule, name),
      needed: { schedule: name, at: null, isExcepted: false },
    }));
}

function addedDetail(view: ClusterView, dependent: Schedule, name: string): string {
  return validNeed(view, dependent, name) === undefined
    ? invalidDetail(view, dependent, name)
    : `${name}, which was added later and has no success for that time`;
}

function invalidDetail(view: ClusterView, dependent: Schedule, name: string): string {
  const other = view.records(SCHEDULE).get(name);
  const obstacle = other && needObstacle(view, dependent, other);
  return `${name}, which ${obstacle ? `has another owner, and ${obstacle.cause}` : "was removed"}`;
}

function metBySubstitutes(view: ClusterView, schedule: Schedule, run: ReviewedRun): string[] {
  return (run.substitutes ?? [])
    .filter((time) => neededStatus(view, schedule, time).kind === "ready")
    .map((time) => time.schedule);
}

function neededStatus(view: ClusterView, dependent: Schedule, time: NeededTime): NeedsStatus {
  const { schedule: name, at } = time;
  const needed = validNeed(view, dependent, name);
  if (needed === undefined) return { kind: "stuck", detail: invalidDetail(view, dependent, name) };
  if (at === null) return { kind: "skipped", detail: `${name} had not run yet` };
  const run = `${name} of ${utcTime(at)}`;
  const state = neededState(view, needed, at);
  const record = runAt(view, needed, at);
  const { isEmpty, isExcepted } = record ?? {};
  if (isCaughtUp(view, needed, record)) {
    const detail = `${run} did not succeed, and later runs have caught up`;
    return { kind: "skipped", detail, excuse: { isEmpty: true } };
  }
  if (isEmpty) return { kind: "skipped", detail: `${name} had nothing to do`, excuse: { isEmpty } };
  if (state === "completed") return READY;
  if (state === "running") return { kind: "waiting", detail: run };
  if (state === "failed") return { kind: "stuck", detail: `${run}, which failed` };
  if (state === "cancelled") return { kind: "stuck", detail: `${run}, which was cancelled` };
  if (time.isExcepted || isExcepted)
    return {
      kind: "skipped",
      detail: `${run} is on an excepted date`,
      excuse: { isExcepted: true },
    };
  return outcomeStatus(state, needed, run);
}

function outcomeStatus(state: RunState, needed: Schedule, run: string): NeedsStatus {
  switch (state) {
    case "waiting":
      return needed.paused
        ? { kind: "stuck", detail: `${run}, which is paused` }
        : { kind: "waiting", detail: run };
    case "skipped":
    case "missed":
      return { kind: "skipped", detail: `${run} did not run` };
    case "refused":
      return { kind: "stuck", detail: `${run}, which could not be submitted` };
    default:
      return { kind: "stuck", detail: `${run}, which has no success on record` };
  }
}
