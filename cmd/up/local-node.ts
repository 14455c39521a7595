import { hostname } from "node:os";
import { HOST_LABEL } from "../../engine/model/jobs/constraints.ts";
import { namedNode } from "../../engine/model/node/named-node.ts";
import { NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { type LocalCluster, type LocalNode, readClusterFile } from "../data-root/cluster-file.ts";

/** Finds a node of the local cluster, or throws an error that lists the existing ones. */
export function requireLocalNode(
  root: string,
  name: string,
): LocalNode & { readonly cluster: LocalCluster } {
  const cluster = orFail(readClusterFile(root));
  if (cluster === null) {
    throw nlFailure(
      "no_cluster",
      "no local cluster found",
      "for any other node, run on its machine: nl node stop",
    );
  }
  return { ...findLocalNode(cluster, name), cluster };
}

/** By id or host name, without a running cluster. */
export function findLocalNode({ nodes }: LocalCluster, name: string): LocalNode {
  const labels = { [HOST_LABEL]: hostname() };
  const found = namedNode(
    nodes.map((node) => ({ id: node.id, labels, node })),
    name,
  );
  if (found.ok) return found.value.node;
  throw new NlFailure({ ...found.error, message: `${found.error.message} in the local cluster` });
}
