import type * as wire from "../../../proto/gen/nl/v1/command.ts";
import { unreachable } from "../../lib/assert.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { CommandBody } from "../command.ts";
import { parseEnum } from "../parse-enum.ts";

/** Commands about who may come in. */
type AccessBody = Extract<
  CommandBody,
  { kind: "set-user" | "remove-user" | "add-credential" | "revoke-credential" | "set-quota" }
>;
type AccessKind = Extract<
  NonNullable<wire.Command["kind"]>,
  { $case: "setUser" | "removeUser" | "addCredential" | "revokeCredential" | "setQuota" }
>;

const ROLES = ["admin", "operator", "submitter", "viewer"] as const;

export function accessToWire(body: AccessBody): AccessKind {
  switch (body.kind) {
    case "set-user": {
      const { name, role, disabled } = body;
      return { $case: "setUser", value: { name, role, disabled: disabled ?? undefined } };
    }
    case "remove-user":
      return { $case: "removeUser", value: { name: body.name } };
    case "add-credential": {
      const { kind: _, ...value } = body;
      return { $case: "addCredential", value };
    }
    case "set-quota": {
      const { kind: _, ...value } = body;
      return { $case: "setQuota", value };
    }
    case "revoke-credential": {
      const { credentialId, expiresAt } = body;
      return { $case: "revokeCredential", value: { credentialId, expiresAt } };
    }
    default:
      return unreachable(body);
  }
}

export function accessFromWire(kind: AccessKind): AccessBody {
  switch (kind.$case) {
    case "setUser": {
      const { name, role, disabled } = kind.value;
      const told = parseEnum(["", ...ROLES], role);
      return { kind: "set-user", name, role: told, disabled: disabled ?? null };
    }
    case "removeUser":
      return { kind: "remove-user", name: kind.value.name };
    case "addCredential": {
      const expiresAt = kind.value.expiresAt as UnixMillis;
      const role = parseEnum(ROLES, kind.value.role);
      return { kind: "add-credential", ...kind.value, role, expiresAt };
    }
    case "setQuota":
      return { kind: "set-quota", ...kind.value };
    case "revokeCredential": {
      const { credentialId, expiresAt } = kind.value;
      return { kind: "revoke-credential", credentialId, expiresAt: expiresAt as UnixMillis };
    }
    default:
      return unreachable(kind);
  }
}
