import { PERSONAL_LEVEL, V1_LEVEL } from "../../model/feature-level.ts";
import type { JoinToken } from "../cluster-state.ts";
import { NODE_ROLE } from "../nodes/node-role.ts";
import { flag, later, number, omittable, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

export const JOIN_TOKEN = recordKind<JoinToken>({
  name: "join-token",
  number: 1,
  level: 1,
  deletion: "by-command",
  isRestored: false,
  fields: {
    id: text(),
    secretHash: text(),
    role: NODE_ROLE,
    createdAt: number(),
    expiresAt: number(),
    usesLeft: number(),
    revoked: flag(),
    principal: word(),
    isTemporary: later(V1_LEVEL, false, flag()),
    isPersonal: omittable(PERSONAL_LEVEL, flag()),
    isOwnerAdmin: omittable(PERSONAL_LEVEL, flag()),
  },
  hashedAs: {
    tag: 7,
    textCount: 4,
    order: [
      ...(["id", "secretHash", "role", "principal"] as const),
      ...(["createdAt", "expiresAt", "usesLeft", "revoked"] as const),
    ],
  },
});
