import { localTime } from "../../../lib/time/local-time.ts";
import { type NlError, nlError } from "../../../model/error-code.ts";
import { BACKFILL_NEEDS_LEVEL } from "../../../model/feature-level.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { LackingNeed } from "../../state/backfill.ts";
import type { Schedule } from "../../state/schedule.ts";

export type LackingTime = LackingNeed & { readonly at: UnixMillis };

const NAMED_MAX = 10;

/** Rejects a backfill for the times whose needs it cannot wait for. */
export function rejectUnmetNeeds(
  view: ClusterView,
  { id, timezone }: Schedule,
  lacking: readonly LackingTime[],
): NlError | null {
  const canWait = view.featureLevel >= BACKFILL_NEEDS_LEVEL;
  const unmet = lacking.filter(({ isComing }) => !isComing || !canWait);
  if (unmet.length === 0) return null;
  const byNeed = Map.groupBy(unmet, ({ name }) => name);
  const parts = [...byNeed].map(([name, times]) => {
    const named = times.slice(0, NAMED_MAX).map(({ at }) => localTime(at, timezone));
    const more = times.length > NAMED_MAX ? ` and ${times.length - NAMED_MAX} more` : "";
    return `${name}, which has not succeeded for ${named.join(", ")}${more}`;
  });
  return nlError(
    "wrong_state",
    `schedule ${id} needs ${parts.join("; and ")}`,
    `first backfill or repair ${[...byNeed.keys()].join(", ")}; or, to run ${id} without that, add --ignore-needs (in the API, ignoreNeeds)`,
  );
}
