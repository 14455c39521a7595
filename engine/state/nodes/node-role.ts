import type { NodeRole } from "../cluster-state.ts";
import { type Field, word } from "../store/record-fields.ts";

export const NODE_ROLES = ["server", "worker"] as const satisfies readonly NodeRole[];

const anyWord = word();

/** Stored as an interned string. An unknown role makes the snapshot invalid. */
export const NODE_ROLE: Field<NodeRole> = {
  ...anyWord,
  read(reader) {
    const role = anyWord.read(reader);
    if (role !== "server" && role !== "worker") reader.markBroken();
    return role === "server" ? "server" : "worker";
  },
  since: null,
};
