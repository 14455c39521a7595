import type { ClusterView } from "../state/cluster-state.ts";
import type { Fact } from "../state/fact.ts";

/** The replicated state as this node has applied it. On a server, that is its own replica. */
export interface ClusterFeed {
  /** The current view. Installing a snapshot replaces it. */
  readonly view: ClusterView;
  /** Returns a function that unsubscribes. */
  subscribe(listener: FeedListener): () => void;
}

export type FeedListener = {
  /** Called after every applied batch, even one without facts. */
  readonly onFacts: (facts: readonly Fact[]) => void;
  /** Called after a snapshot is installed, when anything may have changed. */
  readonly onRestored: () => void;
};
