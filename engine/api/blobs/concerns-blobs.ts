import { BLOB } from "../../state/blobs/blob.ts";
import type { Fact } from "../../state/fact.ts";

/** Such a fact lets a server's store react to the log at once, instead of at its next poll. */
export function concernsBlobs(fact: Fact): boolean {
  if (fact.kind === "record-changed") return fact.recordKind === BLOB.name;
  return ["node-changed", "node-removed", "feature-level-raised"].includes(fact.kind);
}
