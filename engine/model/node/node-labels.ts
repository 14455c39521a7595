import { HOST_LABEL, labelsOfNode, type NodeLabels } from "../jobs/constraints.ts";
import { hereLabels } from "../jobs/here.ts";
import type { NodeConfig } from "./node-config.ts";

/** The operator's labels, and those that describe what the node offers to jobs. */
export const nodeLabels = ({ labels, permissions, drivers }: NodeConfig): NodeLabels => ({
  ...labels,
  ...(permissions.machine === "" ? {} : { [HOST_LABEL]: permissions.machine }),
  ...labelsOfNode(permissions, drivers.plainFor),
  ...hereLabels(permissions),
});

/** The host name of a node's machine; empty in a record stored by an old release. */
export const hostNameOf = ({ labels }: { readonly labels: NodeLabels }): string =>
  labels[HOST_LABEL] ?? "";
