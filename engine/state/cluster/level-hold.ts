import { isValid, type Validity } from "../../model/users/credential-validity.ts";
import { LEVEL_HOLD_USER } from "../../model/users/rolling-users.ts";
import { CREDENTIAL } from "../access/credential.ts";
import type { ClusterView } from "../cluster-state.ts";

/** Whether an unfinished upgrade may still have to restore a node's previous binary. */
export const isLevelHeld = (view: ClusterView, validity: Validity): boolean =>
  [...view.records(CREDENTIAL).values()].some(
    (one) => one.user === LEVEL_HOLD_USER && isValid(one, validity),
  );
