import type { Applying } from "../applying.ts";
import { specOf } from "../jobs/spec-of.ts";
import { evictOldest } from "../quotas/evict-oldest.ts";
import type { StoredJob } from "../store/state-store.ts";
import { NOTIFICATION } from "./notification.ts";

/** While deliveries fail, only the newest notifications are kept. */
export const NOTIFICATIONS_MAX = 10_000;

/** Queues the notifications for a finished job. The leader delivers them and then drops them. */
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
