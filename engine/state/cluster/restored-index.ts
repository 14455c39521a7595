import type { Index } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";

/**
 * More entries than the old cluster can have written since the snapshot. `NL_FENCE` is a log index,
 * so a system that tracks the highest fence must accept the new cluster's tasks and reject the old
 * cluster's.
 */
export const INDEXES_SKIPPED = 1_000_000_000;

/** Whether the entry at `index` was written before a restore, so that no node has its files. */
export const predatesRestore = (view: ClusterView, index: Index): boolean =>
  view.appliedIndex - index >= INDEXES_SKIPPED;
