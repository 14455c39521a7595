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
   * Lists pending jobs in scheduling order. A `limit` of 0 means 100; `cursor` comes from the
   * previous page.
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
  /** An empty `to` selects the most up-to-date follower. */
  transferLeader(to: string): Answer<TransferLeaderResponse>;
  listLog(request: {
    readonly startIndex: number;
    readonly limit: number;
  }): Answer<ListLogResponse>;
  /** A `lifetimeMillis` of 0 means one hour, and `uses` of 0 means one use. */
  createJoinToken(request: {
    readonly lifetimeMillis: number;
    readonly uses: number;
    /** Defaults to `server`. */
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

/** Allows for a target that has to catch up first. */
const TRANSFER_MILLIS = 15_000;
