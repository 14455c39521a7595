import type { AttemptId, Index, JobId, NodeId, PeerId } from "../model/ids.ts";
import type { AttemptState, JobState } from "./cluster-state.ts";

/**
 * A change made by an applied entry: the only input of watches, telemetry and the leader's duties.
 * Ordered by (index, ordinal); readers look the records up in the view.
 */
export type Fact = { readonly index: Index; readonly ordinal: number } & (
  | { readonly kind: "job-changed"; readonly jobId: JobId; readonly state: JobState }
  /** The job and its attempts were deleted. */
  | { readonly kind: "job-removed"; readonly jobId: JobId; readonly attempts: number }
  | {
      readonly kind: "attempt-changed";
      readonly attemptId: AttemptId;
      readonly nodeId: NodeId;
      readonly state: AttemptState;
    }
  /** The node is to decline an attempt that was assigned ahead. Its state is unchanged. */
  | { readonly kind: "attempt-recalled"; readonly attemptId: AttemptId; readonly nodeId: NodeId }
  | { readonly kind: "node-changed"; readonly nodeId: NodeId }
  /** The node left the cluster permanently and its record was deleted. */
  | { readonly kind: "node-removed"; readonly nodeId: NodeId }
  /** A change of the Raft group is final. */
  | {
      readonly kind: "members-changed";
      readonly voters: readonly PeerId[];
      readonly learners: readonly PeerId[];
    }
  | { readonly kind: "join-token-changed"; readonly tokenId: string }
  /** A record of any other kind (`record-kinds.ts`). Deleted if the view does not have it. */
  | { readonly kind: "record-changed"; readonly recordKind: string; readonly id: string }
  | { readonly kind: "feature-level-raised"; readonly featureLevel: number }
  /** A stale report or assignment, which is harmless and only counted. */
  | { readonly kind: "stale-ignored"; readonly attemptId: AttemptId }
);
