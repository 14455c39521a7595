import { type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import type { NodeId } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { BlobRecord } from "./blob.ts";
import { spansDomains } from "./failure-domain.ts";
import { objectStoreOf } from "./object-store.ts";

/**
 * What remains of a blob if one holder gives up its copy. `enough`: object storage or two failure
 * domains have it. `one`: one does. `unreliable`: only holders that are down, failing, leaving or
 * personal do.
 */
export type OtherCopies = "enough" | "one" | "unreliable" | "none";

export function otherCopies(
  view: ClusterView,
  blob: BlobRecord,
  { holder, suspects }: { readonly holder: Holder; readonly suspects?: ReadonlySet<NodeId> },
): OtherCopies {
  const others = blob.holders.filter(
    (one) => one !== holder && (one === OBJECT_STORE || view.nodes.has(one)),
  );
  const reliable = others.filter((one) =>
    one === OBJECT_STORE ? isObjectStoreHealthy(view) : isStaying(view, one) && !suspects?.has(one),
  );
  if (spansDomains(view, reliable) || reliable.includes(OBJECT_STORE)) return "enough";
  if (reliable.length > 0) return "one";
  return others.length > 0 ? "unreliable" : "none";
}

/** An object may still be in a former location, which may not be readable, or be missing. */
function isObjectStoreHealthy(view: ClusterView): boolean {
  const store = objectStoreOf(view);
  if (store === undefined || store.formerLocations.length > 0) return false;
  return store.isReadable && store.error === "" && store.missingCount === 0;
}

function isStaying(view: ClusterView, id: NodeId): boolean {
  const node = view.commonNodes.get(id);
  return node?.liveness === "alive" && node.drain === null && node.seat !== "leaving";
}
