import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { DEFAULT_RECEIVERS } from "../../../state/notifications/default-receivers.ts";
import { QUOTA, quotaOf } from "../../../state/quotas/quota.ts";
import type { Schedule } from "../../../state/schedules/schedule.ts";
import { scheduledSpecs } from "../../../state/schedules/start-run.ts";
import { ownerName } from "../../access/as-owner.ts";

type Owned = Pick<Schedule, "id" | "principal" | "jobs" | "keepRuns" | "keepMillis">;

/** What the owner's settings take from a schedule. Its file does not show them. */
export const ownerEffects = (view: ClusterView, after: Owned, before?: Owned): RunEffect[] => [
  ...lostReceivers(view, after, before),
  ...limitedKeep(view, after, before),
];

function lostReceivers(view: ClusterView, after: Owned, before?: Owned): RunEffect[] {
  const defaults = view.records(DEFAULT_RECEIVERS);
  if (!before || !defaults.has(before.principal) || defaults.has(after.principal)) return [];
  const isReported = scheduledSpecs(after.jobs).every(({ spec }) =>
    spec.notify.some(({ when }) => when !== "success"),
  );
  if (isReported) return [];
  const message =
    `the failures of ${after.id} will no longer reach the default receivers of ${ownerName(before)}, ` +
    `and ${ownerName(after)} has none; set them with nl notify default`;
  return [{ kind: "unreported", schedule: after.id, instants: [], message }];
}

/** `rejectKeep` checks a new number of runs. How many jobs a duration will hold is not known. */
function limitedKeep(view: ClusterView, after: Owned, before?: Owned): RunEffect[] {
  const { id, principal, keepRuns, keepMillis } = after;
  const limit = quotaOf(view.records(QUOTA), principal)?.jobs;
  if (!limit || (keepRuns ?? keepMillis) === undefined) return [];
  const hasNewOwner = before !== undefined && before.principal !== principal;
  const hasNewDuration = keepMillis !== undefined && keepMillis !== before?.keepMillis;
  if (!hasNewOwner && !hasNewDuration) return [];
  const message =
    `schedule ${id} can lose runs earlier than keep specifies, because the quota of ` +
    `${ownerName(after)} limits the kept jobs to ${limit}; see nl help retention`;
  return [{ kind: "expiring", schedule: id, instants: [], message }];
}
