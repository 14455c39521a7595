import { STORE_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { group, list, number, type RecordOf, word } from "../store/record-fields.ts";
import { indexedKind, recordKind } from "../store/record-kind.ts";
import { OWNER_FIELD, type Shared } from "../stored-owner.ts";
import { PROJECT_FIELD } from "../stored-project.ts";

export const WHOLE_CLUSTER = "";
/** Each node that has no amount of its own. */
export const EACH_NODE = "*";

/** `node` is a node's name, `EACH_NODE` or `WHOLE_CLUSTER`. */
export type ResourceAmount = { readonly node: string; readonly amount: number };

/** A named resource, such as a licence. A job must fit both the cluster's and its node's amount. */
export type Resource = Shared & RecordOf<typeof FIELDS>;

const FIELDS = {
  id: word(),
  /** Sorted by node; never empty. */
  amounts: list(group<ResourceAmount>({ node: word(), amount: number() })),
  updatedAt: number<UnixMillis>(),
  principal: word(),
  project: PROJECT_FIELD,
  owner: OWNER_FIELD,
};

class AmountCount {
  total = 0;

  note(before: Resource | null, after: Resource | null): void {
    this.total += (after?.amounts.length ?? 0) - (before?.amounts.length ?? 0);
  }
}

export const RESOURCE = indexedKind(
  recordKind<Resource>({
    name: "resource",
    number: 76,
    level: STORE_LEVEL,
    deletion: "by-command",
    isRestored: true,
    fields: FIELDS,
  }),
  () => new AmountCount(),
);
