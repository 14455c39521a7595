import type { Member } from "../../../engine/client/client.ts";
import type { FoundNode } from "./messages.ts";

/**
 * The member that a host's node is. The name does not decide, because a restored cluster can assign
 * it again. A member that has never started is listed without its store id.
 */
export const memberOf = <M extends Pick<Member, "nodeId" | "storeId">>(
  node: Pick<FoundNode, "nodeId" | "storeId">,
  members: readonly M[],
): M | undefined =>
  members.find(
    ({ nodeId, storeId }) =>
      nodeId === node.nodeId &&
      (storeId === "" || node.storeId === undefined || storeId === node.storeId),
  );
