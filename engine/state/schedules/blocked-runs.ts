import type { UnixMillis } from "../../model/ids.ts";
import { isFull, LIMITS } from "../../model/limits.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView } from "../cluster-state.ts";
import { neededRun } from "./needed-run.ts";
import { needsStatus } from "./needs-status.ts";
import { recorded } from "./recent-firings.ts";
import type { BlockedRun, Schedule } from "./schedule.ts";

/** Makes a time that is due wait for its needs. At the limit, the oldest such run is skipped. */
export function blockRun(
  { state, at: since }: Applying,
  schedule: Schedule,
  { at, needs }: Pick<BlockedRun, "at" | "needs">,
): Schedule {
  const run = { at, since, needs: needs.map((one) => neededRun(state, one, at)), reported: "" };
  const blocked = [...(schedule.blocked ?? []), run];
  const detail = needs.map((one) => one.schedule).join(", ");
  const firing = { instant: at, outcome: "waiting", jobIds: [], detail } as const;
  const next = recorded({ ...schedule, blocked }, firing);
  const [oldest = run] = blocked;
  if (!isFull("blockedRuns", blocked.length - 1)) return next;
  return skipped(next, oldest.at, `${LIMITS.blockedRuns} later runs were waiting too`);
}

/** Skips or reports a blocked run. Null if it may start. */
export function withheldRun(
  view: ClusterView,
  schedule: Schedule,
  run: BlockedRun,
): Schedule | null {
  const { kind, detail } = needsStatus(view, schedule, run);
  if (kind === "ready") return null;
  if (kind === "skipped") return skipped(schedule, run.at, detail);
  const blocked = schedule.blocked?.map((one) =>
    one === run ? { ...run, reported: detail } : one,
  );
  return { ...schedule, blocked };
}

export const blockedRun = ({ blocked }: Schedule, instant: UnixMillis): BlockedRun | undefined =>
  blocked?.find(({ at }) => at === instant);

export function unblocked(schedule: Schedule, instant: UnixMillis): Schedule {
  const blocked = schedule.blocked?.filter(({ at }) => at !== instant);
  return { ...schedule, blocked: blocked?.length ? blocked : undefined };
}

const skipped = (schedule: Schedule, instant: UnixMillis, detail: string): Schedule =>
  recorded(unblocked(schedule, instant), { instant, outcome: "skipped", jobIds: [], detail });
