import type { FormerNode } from "../cluster-state.ts";
import { number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/**
 * Names of removed nodes, kept to prevent reuse. Peer ids only increase, so they need no record.
 */
export const FORMER_NODE = recordKind<FormerNode>({
  name: "former-node",
  number: 2,
  level: 1,
  deletion: { newestKept: "formerNodes" },
  isRestored: false,
  fields: { id: word(), peerId: number(), removedAt: number(), principal: word() },
  hashedAs: { tag: 8, textCount: 2, order: ["id", "principal", "peerId", "removedAt"] },
});
