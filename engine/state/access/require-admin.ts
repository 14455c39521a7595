import type { Applying } from "../applying.ts";
import type { Rejection } from "../command.ts";
import { isRemovedUser } from "./removed-user.ts";
import { USER, type UserRecord } from "./user.ts";

/**
 * Rejects a change that would leave no administrator. Only a change to the caller's own record can
 * do that. If two administrators demote each other concurrently, the second command is rejected.
 */
export function requireAdmin(
  { state, principal }: Applying,
  name: string,
  after: UserRecord | null,
): Rejection | null {
  const users = state.records(USER);
  const authorName = principal.replace("user/", "");
  const author = users.get(authorName);
  if ((author !== undefined && !mayBeAdmin(author)) || isRemovedUser(state, authorName)) {
    return { kind: "not-an-admin", name: authorName };
  }
  if (principal !== `user/${name}` || (after !== null && mayBeAdmin(after))) return null;
  for (const other of users.values()) {
    if (other.id !== name && other.role === "admin" && !other.disabled) return null;
  }
  return { kind: "last-admin", name };
}

const mayBeAdmin = ({ role, disabled }: UserRecord): boolean =>
  !disabled && (role === "admin" || role === "");
