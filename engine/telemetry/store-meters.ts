import { Counter, Gauge, type Registry } from "prom-client";
import { type StoreShortage, storeShortage } from "../state/blobs/store-shortage.ts";
import type { ClusterView } from "../state/cluster-state.ts";

/** Read from the replicated state. Every node has a series, so that an alert sees its first deletion. */
export function storeMeters(register: Registry, view: () => ClusterView): void {
  const common = { registers: [register], labelNames: ["node"] };
  const shortages = (): Iterable<StoreShortage> =>
    view()
      .commonNodes.keys()
      .map((id) => storeShortage(view(), id));
  new Counter({
    ...common,
    name: "nl_store_last_copies_deleted_total",
    help: "Outputs, artifacts and uploads whose last copy was deleted or cut to free space",
    collect() {
      this.reset();
      for (const { id: node, deletedCount } of shortages()) this.inc({ node }, deletedCount);
    },
  });
  new Gauge({
    ...common,
    name: "nl_store_held_back_users",
    help: "Users whose new jobs the node holds back, because their needed data fills its store",
    collect() {
      this.reset();
      for (const { id: node, heldBack } of shortages()) this.set({ node }, heldBack.length);
    },
  });
}
