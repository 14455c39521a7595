import type { NodeId } from "../../model/ids.ts";

export type NodeRejection =
  | { readonly kind: "unknown-node"; readonly nodeId: NodeId }
  | { readonly kind: "wrong-store"; readonly nodeId: NodeId }
  | { readonly kind: "not-draining"; readonly nodeId: NodeId };
