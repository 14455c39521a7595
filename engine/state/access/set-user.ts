import { isFull, LIMITS } from "../../model/limits.ts";
import { ROLES, type Role } from "../../model/node/user-role.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { parseEnum } from "../parse-enum.ts";
import { revokeFormerMembers } from "./membership.ts";
import { removeWorkers } from "./remove-workers.ts";
import { readmitUser } from "./removed-user.ts";
import { requireAdmin } from "./require-admin.ts";
import { USER, type UserRecord } from "./user.ts";

type SetUser = {
  readonly kind: "set-user";
  readonly name: string;
  /** Empty leaves it unchanged. */
  readonly role: Role | "";
  /** Null leaves it unchanged. */
  readonly disabled: boolean | null;
};

export const SET_USER: LogCommand<SetUser, "setUser"> = {
  kind: "set-user",
  level: 2,
  encode: ({ name, role, disabled }) => ({ name, role, disabled: disabled ?? undefined }),
  decode: ({ name, role, disabled }) => ({
    kind: "set-user",
    name,
    role: parseEnum(["", ...ROLES], role),
    disabled: disabled ?? null,
  }),
  describe: (body) => `set user ${body.name}${describeChange(body)}`,
  apply: applySetUser,
};

/** Sets a user's role, or disables the user. Unspecified fields keep their values. */
function applySetUser(applying: Applying, { name, role, disabled }: SetUser): Outcome {
  const { at: updatedAt, principal, state } = applying;
  const before = state.records(USER).get(name);
  if (before === undefined && isFull("users", state.records(USER).size)) {
    return applying.reject({ kind: "too-many-users", limit: LIMITS.users });
  }
  const after: UserRecord = {
    id: name,
    role: role === "" ? (before?.role ?? "") : role,
    disabled: disabled ?? before?.disabled ?? false,
    updatedAt,
    principal,
  };
  const rejection = requireAdmin(applying, name, after);
  if (rejection !== null) return applying.reject(rejection);
  applying.put(USER, after);
  readmitUser(applying, name);
  if (after.disabled) revokeFormerMembers(applying);
  if (after.disabled || after.role === "viewer") removeWorkers(applying, name);
  return applying.done(before !== undefined);
}

function describeChange({ role, disabled }: SetUser): string {
  const state = disabled === null ? "" : disabled ? " disabled" : " enabled";
  return role === "" ? state : ` ${role}${state}`;
}
