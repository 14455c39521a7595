import { z } from "zod";
import { HostsService } from "../../../proto/gen/nl/v1/hosts.ts";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { ok } from "../../lib/result.ts";
import { done, node } from "../../records/cluster-schema.ts";
import { LIVE_USAGE, liveUsageRecord } from "../../records/live-usage-record.ts";
import { schemaOf } from "../../records/record-schema.ts";
import { duration, flag } from "../http/input.ts";
import { mailHere } from "../notifications/mail-on-node.ts";
import {
  BATCH_BYTES,
  idempotentWrite,
  type Operation,
  read,
  write,
} from "../operations/declare.ts";
import {
  ADMINS,
  ADMINS_OR_NODES,
  andPersonal,
  OWN_NODE,
  OWNERS_OR_OWN_NODE,
  SERVERS,
  USERS,
  USERS_AND_NODES,
} from "../operations/grants.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readLocalUsage } from "../usage/live-usage.ts";
import { drainNode, listNodes, undrainNode } from "./nodes.ts";
import { readServerSettings } from "./read-settings.ts";
import { reloadSettings } from "./reload-settings.ts";
import { holdAuthorities, renewNode } from "./renew-node.ts";
import { heartbeat, register, report } from "./worker.ts";
import { holdTasks } from "./worker-session.ts";

const DRAIN_MILLIS = 3_600_000;

export const deadline = duration
  .default(DRAIN_MILLIS)
  .describe("time allowed for running jobs to finish, such as 1h");

export const NODE_OPERATIONS: readonly Operation[] = [
  // Offline tools query the cluster with the certificate of a stopped node.
  read(NodesService.listNodes, listNodes, {
    roles: andPersonal(USERS_AND_NODES),
    route: "GET /v1/nodes",
    summary: "List nodes and their capacity",
    query: z.strictObject({ stale: flag.default(false) }),
    response: z.looseObject({ nodes: z.array(node), index: z.number() }),
  }),
  read(NodesService.getLiveUsage, getLiveUsage, {
    roles: USERS,
    route: "GET /v1/usage/live",
    summary: "Get the used and reserved CPU and memory of nodes and running jobs",
    response: schemaOf(LIVE_USAGE),
    toJson: liveUsageRecord,
  }),
  read(NodesService.readLocalUsage, readLocalUsage, { roles: SERVERS }),
  // A node drains itself before it shuts down.
  idempotentWrite(NodesService.drainNode, drainNode, {
    roles: andPersonal(OWNERS_OR_OWN_NODE),
    route: "POST /v1/nodes/{id}/drain",
    summary: "Drain a node",
    body: z.strictObject({
      deadline: z
        .union([z.literal("none"), duration])
        .optional()
        .describe(
          "time for running jobs to finish, or none; default: the current deadline, or 1h for jobs that start again",
        ),
      message: z.string().optional().describe("the reason; default: the current one"),
    }),
    request: ({ id, body }) => ({
      nodeId: id,
      deadlineMillis: typeof body.deadline === "number" ? body.deadline : 0,
      message: body.message ?? "",
      keepDeadline: body.deadline === undefined,
      keepMessage: body.message === undefined,
      noDeadline: body.deadline === "none",
    }),
    response: done,
  }),
  write(NodesService.undrainNode, undrainNode, {
    roles: andPersonal(OWNERS_OR_OWN_NODE),
    route: "POST /v1/nodes/{id}/undrain",
    summary: "Let a drained node accept jobs again",
    request: ({ id }) => ({ nodeId: id }),
    response: done,
  }),
  // The leader calls this on every node during a CA rotation.
  idempotentWrite(UpkeepService.renewNode, renewNode, {
    roles: ADMINS_OR_NODES,
    runsOn: "any",
    route: "POST /v1/nodes/{id}/renew",
    summary: "Rotate a node's certificate",
    request: ({ id }) => ({ nodeId: id }),
    response: z.looseObject({ nodeId: z.string(), serial: z.string(), expiresAt: z.number() }),
  }),
  idempotentWrite(UpkeepService.reloadSettings, reloadSettings, {
    roles: ADMINS,
    runsOn: "any",
    route: "POST /v1/nodes/{id}/reload",
    summary: "Reload a node's settings",
    request: ({ id }) => ({ nodeId: id }),
    response: z.looseObject({ changed: z.array(z.string()), waiting: z.array(z.string()) }),
  }),
  read(UpkeepService.readSettings, readServerSettings, { roles: SERVERS }),
  write(UpkeepService.mailAccount, (context, _caller, mail) => mailHere(context, mail), {
    roles: SERVERS,
    runsOn: "any",
  }),
  write(UpkeepService.holdAuthorities, holdAuthorities, { roles: SERVERS, runsOn: "any" }),
  write(WorkerService.heartbeat, heartbeat, { roles: OWN_NODE }),
  write(WorkerService.report, report, { roles: OWN_NODE, limitBytes: BATCH_BYTES }),
  write(WorkerService.register, register, { roles: andPersonal(OWN_NODE) }),
  write(HostsService.holdTasks, holdTasks, {
    roles: andPersonal(OWN_NODE),
    limitBytes: BATCH_BYTES,
  }),
];

async function getLiveUsage(context: ApiContext) {
  return ok(await context.liveUsage.read());
}
