import { BACKFILL } from "../../../../engine/schedules/state/backfill.ts";
import type { ClusterView } from "../../../../engine/state/cluster-state.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "backfills run once";

export const BACKFILLED = { name: "past", everyMillis: 60_000, total: 7 } as const;

/** Each backfilled time gets one run, in order and without gaps, whichever leader proposed it. */
export function backfillsRunOnce(): Checker {
  const runs = new Set<string>();
  return {
    name: NAME,
    onJobState: (jobId, _state, job) => {
      const link = job?.scheduled;
      if (link?.schedule !== BACKFILLED.name || runs.has(link.runId)) return;
      const expected = runs.add(link.runId).size * BACKFILLED.everyMillis;
      must(link.at === expected, NAME, () => `${jobId} runs for ${link.at}, not ${expected}`);
    },
  };
}

/** Empty once every backfill has counted a result for each of its times, or a take-over has stopped it. */
export function unfinishedBackfill(view: ClusterView): string {
  for (const { id, state, detail, completed, failed, total } of view.records(BACKFILL).values()) {
    if (state === "stopped" && detail === "the schedule has a new owner") continue;
    if (state === "running" || completed + failed !== total) {
      return `the backfill of ${id} is ${state} after ${completed + failed} of ${total} runs`;
    }
  }
  return "";
}
