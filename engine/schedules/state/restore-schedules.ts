import { ownerRights } from "../../state/access/owner-rights.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { StateStore } from "../../state/store/state-store.ts";
import { BACKFILL } from "./backfill.ts";
import { canImport, importRuns } from "./legacy/import-runs.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

export type PausedSchedules = {
  readonly schedules: readonly string[];
  /** By schedule, the end that its pause had. The restore has removed it. */
  readonly pauseEnds?: Readonly<Record<string, number>>;
};

/** A backfill is not restored, but it may be the only evidence that a run was replaced. */
export function importAllRuns(applying: Applying, saved: StateStore): void {
  const backfills = applying.state.table(BACKFILL);
  for (const backfill of saved.table(BACKFILL).values()) backfills.put(backfill);
  while (canImport(applying.state)) importRuns(applying);
  for (const { id } of saved.table(BACKFILL).values()) backfills.remove(id);
}

/** Pauses the schedules that match. None resumes by itself, because the old cluster may still run. */
export function pauseSchedules(
  state: StateStore,
  matches: (schedule: Schedule) => boolean,
): PausedSchedules {
  const table = state.table(SCHEDULE);
  const matching = [...table.values()].filter(matches);
  const active = matching.filter(({ paused }) => !paused);
  const ending = matching.filter(({ pausedUntil }) => pausedUntil !== undefined);
  for (const schedule of [...active, ...ending]) {
    table.put({ ...schedule, paused: true, pausedUntil: undefined, revision: state.appliedIndex });
  }
  const ends = ending.map(({ id, pausedUntil = 0 }) => [id, pausedUntil] as const);
  return {
    schedules: active.map(({ id }) => id),
    ...(ends.length > 0 && { pauseEnds: Object.fromEntries(ends) }),
  };
}

/** Whether the owner's user record takes away rights that the schedule was created with. */
export function isOwnerRestricted(view: ClusterView, { principal, mayUseAll }: Schedule): boolean {
  const { maySubmit, mayBeAdmin } = ownerRights(view, principal);
  return !maySubmit || (mayUseAll && !mayBeAdmin);
}
