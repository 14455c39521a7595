import type { UnixMillis } from "../../model/ids.ts";
import { LEVEL_HOLD_USER } from "../../model/users/rolling-users.ts";
import { CREDENTIAL } from "../access/credential.ts";
import type { ClusterView } from "../cluster-state.ts";

/** Whether an unfinished upgrade may still have to restore a node's previous binary. */
export const isLevelHeld = (view: ClusterView, now: UnixMillis): boolean =>
  [...view.records(CREDENTIAL).values()].some(
    ({ user, revoked, expiresAt }) => user === LEVEL_HOLD_USER && !revoked && expiresAt > now,
  );
