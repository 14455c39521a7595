import type { NodeId } from "../../model/ids.ts";

export type ClusterRejection =
  /** The node is leaving the cluster, which cannot be undone. */
  | { readonly kind: "leaving"; readonly nodeId: NodeId }
  | { readonly kind: "not-leaving"; readonly nodeId: NodeId }
  /** The node may still run tasks: it must be drained or lost first. */
  | { readonly kind: "still-working"; readonly nodeId: NodeId }
  | { readonly kind: "not-a-server"; readonly nodeId: NodeId }
  | { readonly kind: "name-taken"; readonly nodeId: NodeId }
  | { readonly kind: "removed-node"; readonly nodeId: NodeId }
  | { readonly kind: "too-many-tokens"; readonly limit: number }
  | {
      readonly kind: "bad-token";
      readonly why: "unknown" | "expired" | "used-up" | "revoked" | "wrong-secret";
    }
  | { readonly kind: "feature-level"; readonly featureLevel: number };
