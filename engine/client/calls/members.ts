import { ClusterService, type ListMembersResponse } from "../../../proto/gen/nl/v1/cluster.ts";
import { ok } from "../../lib/result.ts";
import type { Answer } from "../client.ts";
import type { NodePool } from "../node-pool.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type MemberCalls = {
  listMembers(): Answer<ListMembersResponse>;
  removeMember(request: {
    readonly nodeId: string;
    readonly deadlineMillis: number;
  }): Answer<{ readonly index: number }>;
};

/** Who leaves may be the only node that this client was given: it learns of the others before. */
export function memberCalls(calls: UnaryCalls, pool: NodePool): MemberCalls {
  const listMembers = async () => {
    const listed = await calls.call(ClusterService.listMembers, {});
    if (listed.ok) pool.learn(listed.value.members.map(({ rpcAddress }) => rpcAddress));
    return listed;
  };
  return {
    listMembers,
    removeMember: async (request) => {
      const listed = await listMembers();
      if (!listed.ok) return listed;
      let isInDoubt = false;
      const onDoubt = (): void => {
        isInDoubt = true;
      };
      const removed = await calls.call(ClusterService.removeMember, request, { onDoubt });
      if (removed.ok || removed.error.code !== "not_found" || !isInDoubt) return removed;
      // It was there: the try whose answer was lost has worked, and it has left by now.
      const { members, index } = listed.value;
      return members.some(({ nodeId }) => nodeId === request.nodeId) ? ok({ index }) : removed;
    },
  };
}
