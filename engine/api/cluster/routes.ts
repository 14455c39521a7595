import { z } from "zod";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { QueueService } from "../../../proto/gen/nl/v1/queue.ts";
import { done, logEntry, member, node, status } from "../../records/cluster-schema.ts";
import { count, duration, flag } from "../http/input.ts";
import { type Route, translated } from "../http/route.ts";
import { USES_MAX } from "./joining.ts";

const DRAIN_MILLIS = 3_600_000;
const QUEUE_LIMIT = 100;
const LOG_LIMIT = 20;
const LOG_LIMIT_MAX = 1_000;

const queued = z.looseObject({
  id: z.string(),
  position: z
    .number()
    .describe("position among runnable jobs; 0 if the job is waiting for more than capacity"),
  waitingFor: z.string(),
});

const deadline = duration
  .default(DRAIN_MILLIS)
  .describe("time allowed for running jobs to finish, such as 1h");

/** Routes for nodes and the Raft group. */
export const CLUSTER_ROUTES: readonly Route[] = [
  translated(NodesService.listNodes, {
    summary: "List nodes and their capacity",
    query: z.strictObject({ stale: flag.default(false) }),
    request: ({ query }) => query,
    answer: z.looseObject({ nodes: z.array(node), index: z.number() }),
    show: (response) => response,
  }),
  translated(QueueService.listQueue, {
    summary: "List pending jobs in the order in which they will start",
    query: z.strictObject({
      limit: count(LOG_LIMIT_MAX).default(QUEUE_LIMIT),
      cursor: z.string().default("").describe("nextCursor of the previous page"),
    }),
    request: ({ query }) => query,
    answer: z.looseObject({ jobs: z.array(queued), total: z.number(), nextCursor: z.string() }),
    show: (response) => response,
  }),
  translated(QueueService.explainJob, {
    summary: "Explain why a job is pending, node by node",
    request: ({ id }) => ({ jobId: id }),
    answer: z.looseObject({ id: z.string(), state: z.string(), waitingFor: z.string() }),
    show: (response) => response,
  }),
  translated(NodesService.drainNode, {
    summary: "Drain a node",
    body: z.strictObject({ deadline, message: z.string().default("") }),
    request: ({ id, body }) => ({
      nodeId: id,
      deadlineMillis: body.deadline,
      message: body.message,
    }),
    answer: done,
    show: (response) => response,
  }),
  translated(NodesService.undrainNode, {
    summary: "Let a drained node accept jobs again",
    request: ({ id }) => ({ nodeId: id }),
    answer: done,
    show: (response) => response,
  }),
  translated(ClusterService.getStatus, {
    summary: "Get the cluster status as seen by this node",
    request: () => ({}),
    answer: status,
    show: (response) => response,
  }),
  translated(ClusterService.listMembers, {
    summary: "List cluster members and their Raft roles",
    request: () => ({}),
    answer: z.looseObject({ members: z.array(member), tolerates: z.number() }),
    show: (response) => response,
  }),
  translated(ClusterService.promoteMember, {
    summary: "Promote a learner to a voter",
    request: ({ id }) => ({ nodeId: id }),
    answer: done,
    show: (response) => response,
  }),
  translated(ClusterService.removeMember, {
    summary: "Drain a node and remove it from the cluster",
    body: z.strictObject({ deadline }),
    request: ({ id, body }) => ({ nodeId: id, deadlineMillis: body.deadline }),
    answer: done,
    show: (response) => response,
  }),
  translated(ClusterService.createJoinToken, {
    summary: "Create a join token",
    body: z.strictObject({
      expires: duration.default(DRAIN_MILLIS),
      uses: z.number().int().min(1).max(USES_MAX, `must be at most ${USES_MAX}`).default(1),
      role: z.enum(["server", "worker"]).default("server").describe("a worker does not vote"),
    }),
    request: ({ body }) => ({ role: body.role, lifetimeMillis: body.expires, uses: body.uses }),
    answer: z.looseObject({ token: z.string(), tokenId: z.string(), expiresAt: z.number() }),
    show: (response) => response,
  }),
  translated(ClusterService.revokeJoinToken, {
    summary: "Revoke a join token",
    request: ({ id }) => ({ tokenId: id }),
    answer: done,
    show: (response) => response,
  }),
  translated(ClusterService.transferLeader, {
    summary: "Transfer leadership to another node",
    body: z.strictObject({
      to: z.string().default("").describe("if empty, the most up-to-date voter"),
    }),
    request: ({ body }) => body,
    answer: z.looseObject({ leaderId: z.string(), term: z.number() }),
    show: (response) => response,
  }),
  translated(ClusterService.listLog, {
    summary: "List the latest Raft log entries, or those from a given index",
    query: z.strictObject({
      from: count(Number.MAX_SAFE_INTEGER).default(0),
      limit: count(LOG_LIMIT_MAX).default(LOG_LIMIT),
    }),
    request: ({ query }) => ({ startIndex: query.from, limit: query.limit }),
    answer: z.looseObject({ entries: z.array(logEntry), commitIndex: z.number() }),
    show: (response) => response,
  }),
];
