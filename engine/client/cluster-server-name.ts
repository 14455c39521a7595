/** Every node's certificate contains this name in addition to its own. */
export const CLUSTER_SERVER_NAME = "nl-cluster";
