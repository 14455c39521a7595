import type { UnixMillis } from "../../../../engine/model/ids.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "schedules fire once";

/** How far the log may be ahead of most clocks, which are a little off themselves. */
const AHEAD_MILLIS_MAX = 13_000;

/**
 * Each scheduled time starts exactly one set of jobs, whichever leader proposed it, and none starts
 * much too early because one clock was wrong.
 */
export function schedulesFireOnce(now: () => UnixMillis): Checker {
  const started = new Map<UnixMillis, string>();
  let lastAt = 0;
  return {
    name: NAME,
    onSchedule: (schedule) => {
      must(schedule.lastAt >= lastAt, NAME, () => `${schedule.lastAt} comes after ${lastAt}`);
      lastAt = schedule.lastAt;
      for (const { instant, outcome, jobIds } of schedule.history) {
        const known = started.get(instant);
        if (outcome !== "started") {
          must(known === undefined, NAME, () => `${instant} has started ${known}, now: ${outcome}`);
          continue;
        }
        const ids = jobIds.join(" ");
        must(known === undefined || known === ids, NAME, () => {
          return `${instant} has started ${known} and ${ids}`;
        });
        const aheadMillis = instant - now();
        must(aheadMillis <= AHEAD_MILLIS_MAX, NAME, () => `${instant} is ${aheadMillis} ms early`);
        started.set(instant, ids);
      }
    },
  };
}
