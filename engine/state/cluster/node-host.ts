import { NODE_HOSTS_LEVEL } from "../../model/feature-level.ts";
import { word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** Administrators log in to this destination, so it is no part of what a node registers. */
type NodeHost = {
  /** The id of the node. The record is deleted with it. */
  readonly id: string;
  readonly destination: string;
  readonly directory: string;
};

export const NODE_HOST = recordKind<NodeHost>({
  name: "node-host",
  number: 185,
  level: NODE_HOSTS_LEVEL,
  deletion: "by-command",
  isRestored: false,
  fields: { id: word(), destination: word(), directory: word() },
});
