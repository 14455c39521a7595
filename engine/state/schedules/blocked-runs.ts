import { OUTCOMES_LEVEL, SUCCESS_LEVEL, TEAM_NEEDS_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { isFull, LIMITS } from "../../model/limits.ts";
import { type Remark, remark } from "../../model/notes/run-remarks.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView } from "../cluster-state.ts";
import { skipRemark } from "../legacy/remarks/skip-remark.ts";
import { isPolling } from "../runs/polling.ts";
import { recorded, type Unstarted } from "../runs/record-firing.ts";
import { neededRun } from "./needed-run.ts";
import { type NeedsStatus, needsStatus, type ReviewedRun } from "./needs-status.ts";
import { type BlockedRun, SCHEDULE, type Schedule } from "./schedule.ts";

/** Makes a time that is due wait for its needs. At the limit, the oldest such run is skipped. */
export function blockRun(
  applying: Applying,
  schedule: Schedule,
  { at, needs }: Pick<BlockedRun, "at" | "needs">,
): Schedule {
  const { state, at: since } = applying;
  const run = { at, since, needs: needs.map((one) => neededRun(state, one, at)), reported: "" };
  const blocked = [...(schedule.blocked ?? []), run];
  const detail = needs.map((one) => one.schedule).join(", ");
  const firing = { instant: at, outcome: "waiting", detail } as const;
  const next = recorded(applying, { ...schedule, blocked }, firing);
  const [oldest = run] = blocked;
  if (!isFull("blockedRuns", blocked.length - 1)) return next;
  return skipped(applying, next, {
    instant: oldest.at,
    detail: `${LIMITS.blockedRuns} later runs were waiting too`,
  });
}

/**
 * Call when a schedule is created or returns. For the runs that wait for its name, it is an added
 * need. A run that was due during a removal would otherwise follow the last success before that.
 */
export function forgetNeededTimes(applying: Applying, name: string): void {
  if (applying.state.featureLevel < TEAM_NEEDS_LEVEL) return;
  for (const dependent of applying.state.needs.dependents(name)) {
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
    const remark = absentNeed(applying.state, schedule, status);
    return skipped(applying, schedule, { instant: run.at, detail, excuse, remark });
  }
  const blocked = schedule.blocked?.map((one) =>
    one.at === run.at ? { ...one, reported: detail } : one,
  );
  return { ...schedule, blocked };
}

/** A poll that did not run leaves nothing owed, because the next one finds the same work. */
function absentNeed(
  view: ClusterView,
  schedule: Schedule,
  status: NeedsStatus,
): Remark | undefined {
  if (view.featureLevel < SUCCESS_LEVEL) return undefined;
  if (view.featureLevel < OUTCOMES_LEVEL) return skipRemark(view, schedule, status);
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
