export type Running = {
  /** Nodes that have a directory here. */
  readonly nodes: number;
  /** As a node says it, since who has left the cluster still has its directory; null = none did yet. */
  readonly voters: number | null;
  readonly running: number;
};

/** `quorum` of `all` nodes must run to have a leader, and fewer do; null = enough, or nobody can say yet. */
export function missingQuorum({
  nodes,
  voters,
  running,
}: Running): { readonly quorum: number; readonly all: number } | null {
  // A node that runs will say how many voters there are: after `recover` it may be the only one.
  if (voters === null && running > 0) return null;
  const all = Math.min(nodes, voters ?? nodes);
  const quorum = Math.floor(all / 2) + 1;
  return running < quorum ? { quorum, all } : null;
}
