import { z } from "zod";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { done, logEntry, losses, member, status } from "../../records/cluster-schema.ts";
import { count, duration } from "../http/input.ts";
import { deadline } from "../nodes/operations.ts";
import {
  idempotentWrite,
  type Operation,
  read,
  servedByTransport,
  write,
} from "../operations/declare.ts";
import {
  ADMINS,
  andPersonal,
  OPERATORS,
  OWNERS_OR_ADMINS,
  SERVERS,
  USERS,
  USERS_AND_NODES,
} from "../operations/grants.ts";
import { confirmBudget } from "./confirm-budget.ts";
import { getLosses } from "./get-losses.ts";
import { createJoinToken, join, revokeJoinToken, USES_MAX } from "./joining.ts";
import { listLog } from "./list-log.ts";
import { listMembers, promoteMember, removeMember } from "./members.ts";
import { listNodeHosts, setNodeHost } from "./node-hosts.ts";
import { pauseCluster, resumeCluster } from "./pause.ts";
import { snapshotRoute } from "./snapshot-route.ts";
import { getDigest, getStatus } from "./status.ts";
import { getTimeZones } from "./time-zones.ts";
import { transferLeader } from "./transfer-leader.ts";

const JOIN_TOKEN_MILLIS = 3_600_000;
const LOG_LIMIT = 20;
const LOG_LIMIT_MAX = 1_000;

export const CLUSTER_OPERATIONS: readonly Operation[] = [
  read(ClusterService.getStatus, getStatus, {
    roles: andPersonal(USERS_AND_NODES),
    route: "GET /v1/status",
    summary: "Get the cluster status as seen by this node",
    response: status,
  }),
  read(ClusterService.getTimeZones, getTimeZones, {
    roles: USERS,
    route: "GET /v1/time-zones",
    summary: "Get the time zone rules that this server uses for schedules",
    query: z.strictObject({
      known: z
        .string()
        .default("")
        .describe("the version that the caller has; if it is current, zones is empty"),
    }),
    request: ({ query }) => ({ knownVersion: query.known }),
    response: z.looseObject({
      version: z.string(),
      zones: z.array(
        z.looseObject({
          names: z.array(z.string()),
          bounds: z
            .array(z.number())
            .describe("the times at which each offset begins and ends, in Unix milliseconds"),
          offsets: z.array(z.number()).describe("milliseconds ahead of UTC"),
        }),
      ),
    }),
  }),
  // Followers fetch the status that only the leader has.
  read(ClusterService.getDigest, getDigest, { roles: SERVERS, runsOn: "leader" }),
  write(ClusterService.transferLeader, transferLeader, {
    roles: ADMINS,
    route: "POST /v1/transfer-leader",
    summary: "Transfer leadership to another node",
    body: z.strictObject({
      to: z.string().default("").describe("if empty, the most up-to-date voter"),
    }),
    response: z.looseObject({
      leaderId: z.string(),
      term: z.number(),
      warning: z.string().optional(),
    }),
  }),
  idempotentWrite(ClusterService.pauseCluster, pauseCluster, {
    roles: OPERATORS,
    route: "POST /v1/cluster/pause",
    summary: "Pause the cluster: running tasks finish, and no attempt starts",
    body: z.strictObject({ message: z.string().default("").describe("the reason") }),
    response: done.extend({ existed: z.boolean().describe("it was already paused") }),
  }),
  idempotentWrite(ClusterService.resumeCluster, resumeCluster, {
    roles: OPERATORS,
    route: "POST /v1/cluster/resume",
    summary: "Resume a paused cluster",
    response: done.extend({ existed: z.boolean().describe("it was not paused") }),
  }),
  idempotentWrite(ClusterService.confirmBudget, confirmBudget, {
    roles: OPERATORS,
    route: "POST /v1/cluster/confirm-budget",
    summary: "Confirm the memory budget, so that finished jobs are deleted to stay within it",
    response: done.extend({ existed: z.boolean().describe("it was already confirmed") }),
  }),
  read(ClusterService.listMembers, listMembers, {
    roles: USERS,
    runsOn: "leader",
    route: "GET /v1/members",
    summary: "List cluster members and their Raft roles",
    response: z.looseObject({ members: z.array(member), tolerates: z.number() }),
  }),
  // On a server's machine, `nl doctor` may have only that server's certificate.
  read(ClusterService.getLosses, getLosses, {
    roles: { ...USERS, ...SERVERS },
    route: "GET /v1/losses",
    summary: "Get what stops if a machine is lost, and the schedules that cannot run now",
    request: () => ({ stale: false }),
    response: losses,
  }),
  // Nobody can use a token whose response was lost, so a retry is harmless.
  idempotentWrite(ClusterService.createJoinToken, createJoinToken, {
    roles: OWNERS_OR_ADMINS,
    route: "POST /v1/join-tokens",
    summary: "Create a join token",
    body: z.strictObject({
      expires: duration.default(JOIN_TOKEN_MILLIS),
      uses: z.number().int().min(1).max(USES_MAX, `must be at most ${USES_MAX}`).default(1),
      role: z.enum(["server", "worker"]).default("server").describe("a worker does not vote"),
      temporary: z.boolean().default(false).describe("for workers that come and go"),
    }),
    request: ({ body }) => ({
      role: body.role,
      lifetimeMillis: body.expires,
      uses: body.uses,
      temporary: body.temporary,
    }),
    response: z.looseObject({ token: z.string(), tokenId: z.string(), expiresAt: z.number() }),
  }),
  idempotentWrite(ClusterService.revokeJoinToken, revokeJoinToken, {
    roles: OWNERS_OR_ADMINS,
    route: "DELETE /v1/join-tokens/{id}",
    summary: "Revoke a join token",
    request: ({ id }) => ({ tokenId: id }),
    response: done,
  }),
  // Called by the HTTPS listener for /v1/join. The leader checks the join token again.
  write(ClusterService.join, join, { roles: SERVERS }),
  idempotentWrite(ClusterService.promoteMember, promoteMember, {
    roles: ADMINS,
    route: "POST /v1/members/{id}/promote",
    summary: "Promote a learner or standby to a voter",
    request: ({ id }) => ({ nodeId: id }),
    response: done.extend({ warning: z.string().optional() }),
  }),
  idempotentWrite(ClusterService.removeMember, removeMember, {
    roles: OWNERS_OR_ADMINS,
    route: "POST /v1/members/{id}/leave",
    summary: "Drain a node and remove it from the cluster",
    body: z.strictObject({ deadline }),
    request: ({ id, body }) => ({ nodeId: id, deadlineMillis: body.deadline }),
    response: done,
  }),
  idempotentWrite(ClusterService.setNodeHost, setNodeHost, { roles: ADMINS }),
  read(ClusterService.listNodeHosts, listNodeHosts, { roles: ADMINS }),
  // Log entries and snapshots contain every job spec.
  read(ClusterService.listLog, listLog, {
    roles: ADMINS,
    route: "GET /v1/log",
    summary: "List the latest Raft log entries, or those from a given index",
    query: z.strictObject({
      from: count(Number.MAX_SAFE_INTEGER).default(0),
      limit: count(LOG_LIMIT_MAX).default(LOG_LIMIT),
    }),
    request: ({ query }) => ({ startIndex: query.from, limit: query.limit }),
    response: z.looseObject({ entries: z.array(logEntry), commitIndex: z.number() }),
  }),
  servedByTransport(ClusterService.saveBackup, { roles: ADMINS, retry: "safe" }),
  servedByTransport(ClusterService.saveSnapshot, {
    roles: ADMINS,
    retry: "safe",
    routes: [snapshotRoute],
  }),
];
