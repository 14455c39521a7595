export type Running = {
  /** Nodes that have a directory here. */
  readonly nodes: number;
  /** As reported by a node, since former members keep their directories; null = not known yet. */
  readonly voters: number | null;
  readonly running: number;
};

/** The quorum size if too few nodes are running; null if enough are or it is not known yet. */
export function missingQuorum({
  nodes,
  voters,
  running,
}: Running): { readonly quorum: number; readonly all: number } | null {
  // Wait for a running node to report the voter count: after `recover` it may be the only voter.
  if (voters === null && running > 0) return null;
  const all = Math.min(nodes, voters ?? nodes);
  const quorum = Math.floor(all / 2) + 1;
  return running < quorum ? { quorum, all } : null;
}
