import type { ClusterView } from "../state/cluster-state.ts";

const NODES_PER_MILLI = 10;
const INTERVAL_MILLIS_MAX = 100;

/**
 * The least time between two runs of a duty that reads every node, such as a plan. Its share of the
 * leader's time then does not grow with the cluster. It is 0 for a small cluster.
 */
export const scanIntervalMillis = ({ commonNodes }: ClusterView): number =>
  Math.min(Math.floor(commonNodes.size / NODES_PER_MILLI), INTERVAL_MILLIS_MAX);
