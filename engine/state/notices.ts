import type { Applying } from "./applying.ts";
import { NOTICE } from "./kinds/notice.ts";
import { makeRoom } from "./make-room.ts";
import { specOf } from "./spec-of.ts";
import type { StoredJob } from "./state-store.ts";

/** While nobody can be reached the newest are kept. */
export const NOTICES_MAX = 10_000;

/** Whoever is to be told of this end: the leader tells them, and drops the notice then. */
export function addNotices(applying: Applying, { id: jobId, spec, state }: StoredJob): void {
  if (!spec.notifies) return;
  const notices = applying.state.records(NOTICE);
  for (const [i, { when }] of specOf(spec).notify.entries()) {
    if (when !== "any" && (state === "completed") !== (when === "success")) continue;
    if (notices.size >= NOTICES_MAX) makeRoom(applying, NOTICE, (notice) => notice.jobId);
    applying.put(NOTICE, { id: `${jobId}/${i}`, jobId, endedAt: applying.at });
  }
}
