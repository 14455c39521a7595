import {
  ClusterService,
  type ListMembersRequest,
  type NodeHost,
  type RemoveMemberRequest,
} from "../../../proto/gen/nl/v1/cluster.ts";
import { ok } from "../../lib/result.ts";
import type { CallResult } from "../client.ts";
import type { NodePool } from "../node-pool.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type MemberCalls = ReturnType<typeof memberCalls>;

/**
 * The node being removed may be the only one that this client knows, so it discovers the others
 * first.
 */
export function memberCalls(calls: UnaryCalls, pool: NodePool) {
  const listMembers = async (request: ListMembersRequest = {}) => {
    const listed = await calls.call(ClusterService.listMembers, request);
    if (!listed.ok) return listed;
    // A worker refuses the calls of clients, which would end a retry.
    const servers = listed.value.members.filter(({ seat }) => seat !== "none");
    pool.learn(servers.map(({ rpcAddress }) => rpcAddress));
    return listed;
  };
  return {
    listMembers,
    listNodeHosts: () => calls.call(ClusterService.listNodeHosts, {}),
    setNodeHost: (host: NodeHost) => calls.call(ClusterService.setNodeHost, host),
    removeMember: async (request: RemoveMemberRequest): CallResult<{ readonly index: number }> => {
      const listed = await listMembers();
      if (!listed.ok) return listed;
      let isInDoubt = false;
      const onDoubt = (): void => {
        isInDoubt = true;
      };
      const removed = await calls.call(ClusterService.removeMember, request, { onDoubt });
      if (removed.ok || removed.error.code !== "not_found" || !isInDoubt) return removed;
      // If the node was a member before the call, the try whose response was lost removed it.
      const { members, index } = listed.value;
      return members.some(({ nodeId }) => nodeId === request.nodeId) ? ok({ index }) : removed;
    },
  };
}
