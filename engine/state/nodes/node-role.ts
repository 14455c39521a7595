import type { NodeRole } from "../cluster-state.ts";
import { type Field, word } from "../store/record-fields.ts";

export const NODE_ROLES = ["server", "worker"] as const satisfies readonly NodeRole[];

const anyWord = word();

/** Written as a word, and refused when it is no role. */
export const NODE_ROLE: Field<NodeRole> = {
  ...anyWord,
  read(reader) {
    const role = anyWord.read(reader);
    if (role !== "server" && role !== "worker") reader.refuse();
    return role === "server" ? "server" : "worker";
  },
  since: null,
};
