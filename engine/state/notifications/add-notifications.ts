import type { Applying } from "../applying.ts";
import { specOf } from "../jobs/spec-of.ts";
import { evictOldest } from "../quotas/evict-oldest.ts";
import type { StoredJob } from "../store/state-store.ts";
import { NOTIFICATION } from "./notification.ts";

/** While nobody can be reached the newest are kept. */
export const NOTIFICATIONS_MAX = 10_000;

/** Whoever is to be told of this end: the leader tells them, and drops the notice then. */
export function addNotifications(applying: Applying, { id: jobId, spec, state }: StoredJob): void {
  if (!spec.notifies) return;
  const notifications = applying.state.records(NOTIFICATION);
  for (const [i, { when }] of specOf(spec).notify.entries()) {
    if (when !== "any" && (state === "completed") !== (when === "success")) continue;
    if (notifications.size >= NOTIFICATIONS_MAX)
      evictOldest(applying, NOTIFICATION, (notification) => notification.jobId);
    applying.put(NOTIFICATION, { id: `${jobId}/${i}`, jobId, endedAt: applying.at });
  }
}
