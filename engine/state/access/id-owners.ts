import type { JobId } from "../../model/ids.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { Rejection } from "../command.ts";

/**
 * An id is also an idempotency key, and anyone can compute the id of another user's key. So only
 * the owner may reuse an id, whatever the caller's role. The API checks this, and apply
 * checks it again.
 */
export function rejectJobIds(
  view: ClusterView,
  principal: string,
  ids: readonly JobId[],
): Rejection | null {
  for (const id of ids) {
    const job = view.jobs.get(id) ?? view.expired(id);
    // Jobs that expired below `ACCESS_LEVEL` have no recorded owner, and must still not run twice.
    if (job === undefined || job.principal === "") continue;
    if (!mayAccess({ principal }, job)) return { kind: "id-taken", id };
  }
  return null;
}
