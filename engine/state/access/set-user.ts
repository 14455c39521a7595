import type { Applying } from "../applying.ts";
import type { CommandBody, Outcome } from "../command.ts";
import { requireAdmin } from "./require-admin.ts";
import { USER, type UserRecord } from "./user.ts";

type SetUser = Extract<CommandBody, { kind: "set-user" }>;

const USERS_MAX = 1_000;

/** Says what somebody may do, or that they may do nothing. What is not said stays as it was. */
export function applySetUser(applying: Applying, { name, role, disabled }: SetUser): Outcome {
  const { at: updatedAt, principal, state } = applying;
  const before = state.records(USER).get(name);
  if (before === undefined && state.records(USER).size >= USERS_MAX) {
    return { kind: "refused", rejection: { kind: "too-many-users", limit: USERS_MAX } };
  }
  const after: UserRecord = {
    id: name,
    role: role === "" ? (before?.role ?? "") : role,
    disabled: disabled ?? before?.disabled ?? false,
    updatedAt,
    principal,
  };
  const rejection = requireAdmin(applying, name, after);
  if (rejection !== null) return { kind: "refused", rejection };
  applying.put(USER, after);
  return applying.done(before !== undefined);
}
