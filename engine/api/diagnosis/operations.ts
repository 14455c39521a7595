import { z } from "zod";
import { DiagnosisService } from "../../../proto/gen/nl/v1/diagnosis.ts";
import { ok } from "../../lib/result.ts";
import { LIMIT_ROWS } from "../../model/limits.ts";
import { LOG_LINES, LOG_LINES_MAX } from "../../model/node/diagnosis.ts";
import { clusterEvent } from "../../records/cluster-schema.ts";
import { count } from "../http/input.ts";
import { type Operation, read } from "../operations/declare.ts";
import { ADMINS, andPersonal, USERS_AND_NODES } from "../operations/grants.ts";
import type { Handler } from "../operations/handler.ts";
import { clusterEvents } from "./cluster-events.ts";
import { checkNode, readNodeLog } from "./diagnose-node.ts";

const text = z.string();

const listEvents: Handler<"listEvents"> = async (context, _caller, request) =>
  ok({ events: clusterEvents(context, request) });

export const DIAGNOSIS_OPERATIONS: readonly Operation[] = [
  // On a joined machine, `nl doctor` has only the node's certificate.
  read(DiagnosisService.listEvents, listEvents, {
    roles: andPersonal(USERS_AND_NODES),
    route: "GET /v1/events",
    summary: "List the latest leader changes, node statuses and pauses, oldest first",
    query: z.strictObject({
      limit: count(LIMIT_ROWS.clusterEvents.value).optional(),
      node: text.default("").describe("the id of a node"),
    }),
    request: ({ query }) => ({ limit: query.limit ?? 0, nodeId: query.node }),
    response: z.looseObject({ events: z.array(clusterEvent) }),
  }),
  read(DiagnosisService.readNodeLog, readNodeLog, {
    roles: ADMINS,
    route: "GET /v1/nodes/{id}/log",
    summary: "Get the end of a node's log",
    query: z.strictObject({ lines: count(LOG_LINES_MAX).default(LOG_LINES) }),
    request: ({ id, query }) => ({ nodeId: id, lines: query.lines }),
    response: z.looseObject({ lines: z.array(text), note: text }),
  }),
  read(DiagnosisService.checkNode, checkNode, {
    roles: ADMINS,
    route: "POST /v1/nodes/{id}/check",
    summary: "Run the checks of nl doctor on a node",
    request: ({ id }) => ({ nodeId: id }),
    response: z.looseObject({
      findings: z.array(z.looseObject({ check: text, state: text, detail: text, fix: text })),
    }),
  }),
];
