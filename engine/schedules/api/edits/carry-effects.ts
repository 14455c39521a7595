import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { ownerName } from "../../../api/access/as-owner.ts";
import { utcTime } from "../../../lib/time/local-time.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { hasSameJobs } from "../../state/changes/record-change.ts";
import { SCHEDULE_CHANGE } from "../../state/changes/schedule-change.ts";
import { valueText } from "../../state/runs/carried-value.ts";
import { carries } from "../../state/runs/carry.ts";
import { definitionVersion } from "../../state/runs/definition-version.ts";
import { runsBefore } from "../../state/runs/read-runs.ts";
import { historyOf, RUN_HISTORY, removedHistory } from "../../state/runs/run-history.ts";
import type { Schedule } from "../../state/schedule.ts";
import { type Edit, effectOn } from "./run-effect.ts";

/** No warning has the value, because the output of `nl apply` often has other readers. */

type Wanted = Pick<Schedule, "id" | "principal" | "jobs">;

/** For a removal, which is also the first half of a rename. */
export function remainingValue(view: ClusterView, schedule: Schedule): RunEffect[] {
  if (valueText(view, historyOf(view, schedule)?.carried?.valueId) === undefined) return [];
  return effect(
    schedule,
    `the carried result stays with the name ${schedule.id}: a new schedule of that name continues ` +
      `from it only if ${ownerName(schedule)} applies it, and a renamed one starts without it; ` +
      "see nl help carry",
  );
}

/** A load that was meant to start again would otherwise skip rows without a word. */
export function returningValue(view: ClusterView, after: Wanted, before?: Schedule): RunEffect[] {
  if (!carries(after) || (before !== undefined && carries(before))) return [];
  const { id, principal } = after;
  const history = before ? historyOf(view, before) : removedHistory(view, id, principal);
  if (!history?.carried || valueText(view, history.carried.valueId) === undefined)
    return before ? [] : formerOwnersValue(view, after);
  return effect(
    after,
    `schedule ${id} continues from the carried result of its run of ${utcTime(history.carried.at)}; ` +
      `to start from another: nl schedule run ${id} --previous-result VALUE`,
  );
}

/** A return to earlier jobs leaves the cursor past the rows that the reverted jobs have handled. */
export function unrevertedValue({ view, before, after }: Edit): RunEffect[] {
  const history = historyOf(view, before);
  if (!history?.carried || !carries(after) || hasSameJobs(before, after)) return [];
  const reverted = view
    .index(SCHEDULE_CHANGE)
    .of(history.id)
    .findLast((change) => change.before && hasSameJobs(change.before, after));
  if (reverted?.before === undefined) return [];
  const earlierVersion = definitionVersion(reverted.before);
  const instants = runsBefore(view, before)
    .filter(
      ({ storedId, finishedAt }) => storedId !== undefined && (finishedAt ?? 0) >= reverted.at,
    )
    .filter(({ version, rerunId }) => version !== earlierVersion || rerunId !== undefined)
    .map(({ at }) => at)
    .toArray();
  const predicate =
    "moved the cursor with the jobs that this change reverts, and the cursor is not rewound; " +
    `to repeat that work: nl schedule run ${after.id} --previous-result VALUE, ` +
    `with a value from nl schedule history ${after.id}`;
  return effectOn({ of: before, instants }, "carried", predicate);
}

/** Only a take-over passes the value on. A removal, and another user's apply, restart the load. */
function formerOwnersValue(view: ClusterView, after: Wanted): RunEffect[] {
  const { id } = after;
  const [removed] = view.index(RUN_HISTORY).named(id);
  if (removed === undefined || valueText(view, removed.carried?.valueId) === undefined) return [];
  return effect(
    after,
    `schedule ${id} starts without the carried result of ${ownerName(removed)}'s removed schedule, ` +
      "so it can repeat that work; to continue instead, start its first run with: " +
      `nl schedule run ${id} --previous-result VALUE`,
  );
}

const effect = ({ id }: Wanted, message: string): RunEffect[] => [
  { kind: "carried", schedule: id, instants: [], message },
];
