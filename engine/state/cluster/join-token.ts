import type { JoinToken } from "../cluster-state.ts";
import { NODE_ROLE } from "../nodes/node-role.ts";
import { flag, number, text, word } from "../store/record-fields.ts";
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
