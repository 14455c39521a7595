import type { JobId, NodeId } from "../../model/ids.ts";
import { type DriverKind, driverKind } from "../../model/node/driver-capabilities.ts";
import { earlyAttempts } from "../../state/arrays/array-driver.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { DriverOffer } from "./driver-nodes.ts";

/**
 * The kind of driver for an array's elements, among the offers of the nodes that can run them: that
 * of its first attempt, or else the sandbox with the most slots. Undefined without an offer.
 */
export function arrayKind(
  view: ClusterView,
  arrayId: JobId,
  offers: ReadonlyMap<NodeId, DriverOffer>,
): DriverKind | undefined {
  const slots = new Map<DriverKind, number>();
  for (const [id, { kind }] of offers) {
    slots.set(kind, (slots.get(kind) ?? 0) + (view.nodes.get(id)?.slots ?? 0));
  }
  for (const { driver, nodeId } of earlyAttempts(view, arrayId)) {
    const kind = driver === "" ? offers.get(nodeId)?.kind : driverKind(driver);
    if (kind !== undefined && slots.has(kind)) return kind;
  }
  const best = (slots.get("process") ?? -1) > (slots.get("docker") ?? -1) ? "process" : "docker";
  return ([best, "plain"] as const).find((kind) => slots.has(kind));
}
