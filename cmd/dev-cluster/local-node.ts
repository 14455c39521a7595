import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { type LocalCluster, type LocalNode, readClusterFile } from "../data-root/cluster-file.ts";

/** Finds a node of the local cluster, or throws an error that lists the existing ones. */
export function requireLocalNode(
  root: string,
  id: string,
): LocalNode & { readonly cluster: LocalCluster } {
  const cluster = orFail(readClusterFile(root));
  if (cluster === null) {
    throw nlFailure("no_cluster", "no local cluster found", "start one: nl up");
  }
  const node = cluster.nodes.find((candidate) => candidate.id === id);
  if (node === undefined) {
    const known = cluster.nodes.map((candidate) => candidate.id).join(", ");
    throw nlFailure(
      "not_found",
      `node "${id}" not found in the local cluster`,
      `its nodes are: ${known}`,
    );
  }
  return { ...node, cluster };
}
