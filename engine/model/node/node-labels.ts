import { labelsOfNode, type NodeLabels } from "../constraints.ts";
import { hereLabels } from "../here.ts";
import type { NodeConfig } from "./node-config.ts";

/** The operator's labels, and those that describe what the node offers to jobs. */
export const nodeLabels = ({ labels, permissions, drivers }: NodeConfig): NodeLabels => ({
  ...labels,
  ...labelsOfNode(permissions, drivers.plainFor),
  ...hereLabels(permissions),
});
