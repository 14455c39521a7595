import { REMOVED_USERS_LEVEL } from "../../model/feature-level.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView } from "../cluster-state.ts";
import { flag, type RecordOf, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/**
 * A user who was removed. The removal revokes her listed credentials, and this record rejects those
 * that the cluster never listed, also after her name is used again.
 */
export type RemovedUser = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** The user's name. */
  id: word(),
  /** An administrator has since given that name a record or a credential. */
  hasReturned: flag(),
};

export const REMOVED_USER = recordKind<RemovedUser>({
  name: "removed-user",
  number: 23,
  level: REMOVED_USERS_LEVEL,
  deletion: "by-command",
  isRestored: false,
  fields: FIELDS,
});

export const isRemovedUser = (view: Pick<ClusterView, "records">, name: string): boolean =>
  view.records(REMOVED_USER).get(name)?.hasReturned === false;

export function readmitUser(applying: Applying, name: string): void {
  if (isRemovedUser(applying.state, name))
    applying.put(REMOVED_USER, { id: name, hasReturned: true });
}
