import type { NodeId } from "../../model/ids.ts";

/** The server name that clients expect of any node. TLS cannot name an IP literal. */
export const CLUSTER_SERVER_NAME = "nl-cluster";

/** The server name that nomad-lite clients expect of any node. */
export const NOMAD_LITE_SERVER_NAME = "nomad-lite-cluster";

/** The server name that a node expects of one particular other node. */
export const nodeServerName = (nodeId: NodeId): string => `node-${nodeId}`;

/** Whether the server name shows that the client trusts the cluster's CA. */
export const isServerNameOfCluster = (name: string): boolean =>
  name === CLUSTER_SERVER_NAME || name === NOMAD_LITE_SERVER_NAME || /^node-n\d+$/.test(name);
