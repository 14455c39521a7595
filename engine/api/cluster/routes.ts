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
    summary: "The nodes and what they have room for",
    query: z.strictObject({ stale: flag.default(false) }),
    request: ({ query }) => query,
    answer: z.looseObject({ nodes: z.array(node), index: z.number() }),
    show: (response) => response,
  }),
  translated(QueueService.listQueue, {
    summary: "What waits, in the order in which it starts",
    query: z.strictObject({
      limit: count(LOG_LIMIT_MAX).default(QUEUE_LIMIT),
      cursor: z.string().default("").describe("nextCursor of the previous page"),
    }),
    request: ({ query }) => query,
    answer: z.looseObject({ jobs: z.array(queued), total: z.number(), nextCursor: z.string() }),
    show: (response) => response,
  }),
  translated(QueueService.explainJob, {
    summary: "Why a job waits, node by node",
    request: ({ id }) => ({ jobId: id }),
    answer: z.looseObject({ id: z.string(), state: z.string(), waitingFor: z.string() }),
    show: (response) => response,
  }),
  translated(NodesService.drainNode, {
    summary: "Take a node out of work",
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
    summary: "Let a node take work again",
    request: ({ id }) => ({ nodeId: id }),
    answer: done,
    show: (response) => response,
  }),
  translated(ClusterService.getStatus, {
    summary: "The cluster as the asked node sees it",
    request: () => ({}),
    answer: status,
    show: (response) => response,
  }),
  translated(ClusterService.listMembers, {
    summary: "Who is in the cluster, with which vote",
    request: () => ({}),
    answer: z.looseObject({ members: z.array(member), tolerates: z.number() }),
    show: (response) => response,
  }),
  translated(ClusterService.promoteMember, {
    summary: "Let a learner vote",
    request: ({ id }) => ({ nodeId: id }),
    answer: done,
    show: (response) => response,
  }),
  translated(ClusterService.removeMember, {
    summary: "Drain a node and let it go",
    body: z.strictObject({ deadline }),
    request: ({ id, body }) => ({ nodeId: id, deadlineMillis: body.deadline }),
    answer: done,
    show: (response) => response,
  }),
  translated(ClusterService.createJoinToken, {
    summary: "Make a token that lets a node join",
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
    summary: "Nobody joins with it any more",
    request: ({ id }) => ({ tokenId: id }),
    answer: done,
    show: (response) => response,
  }),
  translated(ClusterService.transferLeader, {
    summary: "Hand leadership to another node",
    body: z.strictObject({
      to: z.string().default("").describe("if empty, the most up-to-date voter"),
    }),
    request: ({ body }) => body,
    answer: z.looseObject({ leaderId: z.string(), term: z.number() }),
    show: (response) => response,
  }),
  translated(ClusterService.listLog, {
    summary: "Entries of the Raft log, the last ones or from",
    query: z.strictObject({
      from: count(Number.MAX_SAFE_INTEGER).default(0),
      limit: count(LOG_LIMIT_MAX).default(LOG_LIMIT),
    }),
    request: ({ query }) => ({ startIndex: query.from, limit: query.limit }),
    answer: z.looseObject({ entries: z.array(logEntry), commitIndex: z.number() }),
    show: (response) => response,
  }),
];
