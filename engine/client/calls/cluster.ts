import {
  ClusterService,
  type ClusterStatus,
  type CreateJoinTokenResponse,
  type ListLogResponse,
  type TransferLeaderResponse,
} from "../../../proto/gen/nl/v1/cluster.ts";
import { type ListNodesResponse, NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import {
  type ExplainJobResponse,
  type ListQueueResponse,
  QueueService,
} from "../../../proto/gen/nl/v1/queue.ts";
import type { Answer } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type ClusterCalls = {
  /**
   * What waits, in the order in which it starts; `limit` 0: the first hundred. `cursor`: that of the
   * page before.
   */
  listQueue(limit: number, cursor?: string): Answer<ListQueueResponse>;
  explainJob(jobId: string): Answer<ExplainJobResponse>;
  listNodes(options?: { readonly stale?: boolean }): Answer<ListNodesResponse>;
  drainNode(request: {
    readonly nodeId: string;
    readonly deadlineMillis: number;
    readonly message: string;
  }): Answer<{ readonly index: number }>;
  undrainNode(nodeId: string): Answer<{ readonly index: number }>;
  getStatus(): Answer<ClusterStatus>;
  /** `to` empty: the most caught-up follower. */
  transferLeader(to: string): Answer<TransferLeaderResponse>;
  listLog(request: {
    readonly startIndex: number;
    readonly limit: number;
  }): Answer<ListLogResponse>;
  /** `lifetimeMillis` and `uses` 0: an hour, once. */
  createJoinToken(request: {
    readonly lifetimeMillis: number;
    readonly uses: number;
    /** `server` when not given. */
    readonly role?: "server" | "worker";
  }): Answer<CreateJoinTokenResponse>;
  revokeJoinToken(tokenId: string): Answer<{ readonly index: number }>;
  promoteMember(nodeId: string): Answer<{ readonly index: number }>;
};

export function clusterCalls(calls: UnaryCalls): ClusterCalls {
  return {
    listQueue: (limit, cursor = "") => calls.call(QueueService.listQueue, { limit, cursor }),
    explainJob: (jobId) => calls.call(QueueService.explainJob, { jobId }),
    listNodes: (options) => calls.call(NodesService.listNodes, { stale: options?.stale ?? false }),
    drainNode: (request) => calls.call(NodesService.drainNode, request),
    undrainNode: (nodeId) => calls.call(NodesService.undrainNode, { nodeId }),
    getStatus: () => calls.call(ClusterService.getStatus, {}),
    transferLeader: (to) =>
      calls.call(ClusterService.transferLeader, { to }, { tryMillis: TRANSFER_MILLIS }),
    listLog: (request) => calls.call(ClusterService.listLog, request),
    createJoinToken: (request) =>
      calls.call(ClusterService.createJoinToken, { role: "server", ...request }),
    revokeJoinToken: (tokenId) => calls.call(ClusterService.revokeJoinToken, { tokenId }),
    promoteMember: (nodeId) => calls.call(ClusterService.promoteMember, { nodeId }),
  };
}

/** A target that has to catch up first. */
const TRANSFER_MILLIS = 15_000;
