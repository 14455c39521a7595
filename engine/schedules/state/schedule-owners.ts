import type { Owned } from "../../security/ownership.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { SCHEDULE } from "./schedule.ts";

export const scheduleOwnedBy = (view: ClusterView, owner: Owned): string | undefined =>
  view
    .records(SCHEDULE)
    .values()
    .find((one) => mayAccess(owner, one))?.id;

/** The owner's schedules may no longer use every secret. */
export function dropAdminRights(applying: Applying, owner: Owned): void {
  for (const schedule of [...applying.state.records(SCHEDULE).values()]) {
    if (!schedule.mayUseAll || !mayAccess(owner, schedule)) continue;
    applying.put(SCHEDULE, { ...schedule, mayUseAll: false });
  }
}
