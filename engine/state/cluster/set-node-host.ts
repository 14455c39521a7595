import type { NodeId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { NODE_HOST } from "./node-host.ts";

type SetNodeHost = {
  readonly kind: "set-node-host";
  readonly nodeId: NodeId;
  readonly destination: string;
  readonly directory: string;
};

export const SET_NODE_HOST: LogCommand<SetNodeHost, "setNodeHost"> = {
  kind: "set-node-host",
  level: NODE_HOST.level,
  describe: ({ nodeId, destination }) => `set the host of ${nodeId} to ${destination}`,
  apply: applySetNodeHost,
};

function applySetNodeHost(applying: Applying, command: SetNodeHost): Outcome {
  const { nodeId, destination, directory } = command;
  if (!applying.state.nodes.has(nodeId)) {
    return applying.reject({ kind: "unknown-node", nodeId });
  }
  applying.put(NODE_HOST, { id: nodeId, destination, directory });
  return applying.done();
}
