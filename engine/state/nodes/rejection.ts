import { type NlError, nlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";

type OnNode = { readonly nodeId: NodeId };

export const unknownNode = (id: string): NlError =>
  nlError("not_found", `node ${id} not found`, "list nodes with nl node ls");

export const NODE_REJECTIONS = {
  "unknown-node": ({ nodeId }: OnNode) => unknownNode(nodeId),
  "wrong-store": ({ nodeId }: OnNode) =>
    nlError(
      "refused",
      `node ${nodeId} is not using the data directory that it joined with`,
      "a node whose data was erased must join again under a new id",
    ),
  "host-taken": ({ nodeId }: OnNode) =>
    nlError(
      "refused",
      `your personal worker ${nodeId} already has this host name`,
      `remove it first: nl cluster leave ${nodeId}`,
    ),
  "not-draining": ({ nodeId }: OnNode) =>
    nlError("wrong_state", `node ${nodeId} is not draining`, "nl node ls"),
};
