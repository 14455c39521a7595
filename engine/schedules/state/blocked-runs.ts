import { OWED_TIMES_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { isFull, LIMITS } from "../../model/limits.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { type Remark, remark } from "../model/run-remarks.ts";
import { isAway } from "./absence.ts";
import { isCaughtUp, neededRun } from "./needed-run.ts";
import { type NeedsStatus, needsStatus, type ReviewedRun } from "./needs-status.ts";
import { isPolling } from "./runs/polling.ts";
import { runAt } from "./runs/read-runs.ts";
import { recorded, type Unstarted } from "./runs/record-firing.ts";
import { hasDoneWork } from "./runs/run-state.ts";
import { type Drop, SCHEDULED_RUN, type ScheduledRun } from "./runs/scheduled-run.ts";
import { type BlockedRun, SCHEDULE, type Schedule } from "./schedule.ts";

/** The next time of a schedule that has none. */
const NEVER = Number.MAX_SAFE_INTEGER;
/** How many of a dependent's records, from a needed time on, are searched for the runs that needed it. */
const SEARCHED_RUNS_MAX = 24;

/** Makes a time that is due wait for its needs. At the limit, the oldest such run is skipped. */
export function blockRun(
  applying: Applying,
  schedule: Schedule,
  { at, needs, nextAt }: Pick<BlockedRun, "at" | "needs"> & Pick<Schedule, "nextAt">,
): Schedule {
  const { state, at: since } = applying;
  const run = { at, since, needs: needs.map((one) => neededRun(state, one, at)), reported: "" };
  const blocked = [...(schedule.blocked ?? []), run];
  const detail = needs.map((one) => one.schedule).join(", ");
  const isDeferred = state.featureLevel >= OWED_TIMES_LEVEL && hasAbsence(state, schedule);
  const facts = { followsUntil: nextAt ?? NEVER, ...(isDeferred && { isDeferred }) };
  const firing = { instant: at, outcome: "waiting", detail, facts } as const;
  const next = recorded(applying, { ...schedule, blocked }, firing);
  const [oldest = run] = blocked;
  if (!isFull("blockedRuns", blocked.length - 1)) return next;
  return skipped(applying, next, {
    instant: oldest.at,
    detail: `${LIMITS.blockedRuns} later runs were waiting too`,
  });
}

/** Of the schedule, or of one that it needs, also through others. */
function hasAbsence(view: ClusterView, schedule: Schedule): boolean {
  const names = new Set(schedule.needs);
  // Iterating over a set also visits what is added meanwhile.
  for (const name of names) {
    const needed = view.records(SCHEDULE).get(name);
    if (needed?.absence) return true;
    for (const next of needed?.needs ?? []) names.add(next);
  }
  return isAway(schedule);
}

/**
 * Call when a schedule is created or returns. For the runs that wait for its name, it is an added
 * need. A run that was due during a removal would otherwise follow the last success before that.
 */
export function forgetNeededTimes(applying: Applying, name: string): void {
  for (const dependent of applying.state.index(SCHEDULE).dependents(name)) {
    const blocked = dependent.blocked?.map((run) => ({
      ...run,
      needs: run.needs.filter(({ schedule }) => schedule !== name),
    }));
    if (blocked !== undefined) applying.put(SCHEDULE, { ...dependent, blocked });
  }
}

/** Skips or reports a blocked run. Null if it may start. */
export function withheldRun(
  applying: Applying,
  schedule: Schedule,
  run: ReviewedRun,
): Schedule | null {
  const status = needsStatus(applying.state, schedule, run);
  const { kind, detail, excuse } = status;
  if (kind === "ready") return null;
  if (kind === "skipped") {
    const remark = absentNeed(applying.state, status);
    const { drop, facts } = afterNeed(applying.state, run, status);
    return skipped(applying, schedule, { instant: run.at, detail, excuse, remark, drop, facts });
  }
  const blocked = schedule.blocked?.map((one) =>
    one.at === run.at ? { ...one, reported: detail } : one,
  );
  return { ...schedule, blocked };
}

/** What the record of a run keeps about the needed time for which it is skipped. */
function afterNeed(
  view: ClusterView,
  { needs }: BlockedRun,
  { needed, excuse }: NeedsStatus,
): { readonly drop: Drop; readonly facts: Pick<ScheduledRun, "passedNeeds"> } {
  const need = view.records(SCHEDULE).get(needed?.schedule ?? "");
  if (!need || !needed?.at) return { drop: "skipped", facts: {} };
  const record = runAt(view, need, needed.at);
  const isPassed = record?.passedNeeds !== undefined || isCaughtUp(view, need, record);
  const passedNeeds = needs.map((one) => (one.schedule === need.id ? needed : one));
  const drop = !excuse && isPolling(view, need) ? "waived" : "skipped";
  return {
    drop: record?.drop === "cancelled" ? "cancelled" : drop,
    facts: isPassed ? { passedNeeds } : {},
  };
}

/**
 * Call when a run has its result. A repair of a failed poll shows that later polls had not caught up
 * with it, so the runs that were skipped for that reason wait for their needs again.
 */
export function reopenDependents(applying: Applying, run: ScheduledRun): void {
  const { state } = applying;
  if (!hasDoneWork(run)) return;
  for (const dependent of state.index(SCHEDULE).dependents(run.schedule)) {
    const { all } = state.index(SCHEDULED_RUN).of(dependent);
    let [next, at] = [dependent, all.after(run.at - 1)];
    for (let left = SEARCHED_RUNS_MAX; at !== undefined && left > 0; left--, at = all.after(at)) {
      const needs = runAt(state, dependent, at)?.passedNeeds ?? [];
      if (needs.some((one) => one.schedule === run.schedule && one.at === run.at))
        next = blockRun(applying, next, { at, needs, nextAt: at });
    }
    if (next !== dependent)
      applying.put(SCHEDULE, { ...next, blocked: next.blocked?.toSorted((a, b) => a.at - b.at) });
  }
}

/** A poll that did not run leaves nothing owed, because the next one finds the same work. */
function absentNeed(view: ClusterView, status: NeedsStatus): Remark | undefined {
  const need = view.records(SCHEDULE).get(status.needed?.schedule ?? "");
  return need && !status.excuse && !isPolling(view, need)
    ? remark("absent-need", need.id)
    : undefined;
}

export const blockedRun = ({ blocked }: Schedule, instant: UnixMillis): BlockedRun | undefined =>
  blocked?.find(({ at }) => at === instant);

export function unblocked(schedule: Schedule, instant: UnixMillis): Schedule {
  const blocked = schedule.blocked?.filter(({ at }) => at !== instant);
  return { ...schedule, blocked: blocked?.length ? blocked : undefined };
}

const skipped = (
  applying: Applying,
  schedule: Schedule,
  firing: Omit<Unstarted, "outcome">,
): Schedule =>
  recorded(applying, unblocked(schedule, firing.instant), { ...firing, outcome: "skipped" });
