import { z } from "zod";
import { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import { FLOW, FLOW_WITH_STEPS, flowDetail, flowRecord } from "../../records/flow-record.ts";
import { schemaOf } from "../../records/record-schema.ts";
import { BATCH_BYTES, idempotentWrite, type Operation, read } from "../operations/declare.ts";
import { OWNERS, SUBMITTERS, USERS } from "../operations/grants.ts";
import { cancelRoute, rerunRoute, submitRoute } from "./flow-routes.ts";
import { getFlow } from "./flows.ts";
import { listFlows } from "./list-flows.ts";
import { rerunFlow } from "./rerun-flow.ts";
import { submitFlow } from "./submit-flow.ts";

export const FLOW_OPERATIONS: readonly Operation[] = [
  idempotentWrite(FlowsService.submitFlow, submitFlow, {
    roles: SUBMITTERS,
    limitBytes: BATCH_BYTES,
    routes: [submitRoute],
  }),
  read(FlowsService.listFlows, listFlows, {
    roles: USERS,
    route: "GET /v1/flows",
    summary: "List flows, newest first",
    query: z.strictObject({
      name: z.string().default("").describe("* matches any text"),
      cursor: z
        .string()
        .optional()
        .describe("nextCursor of the previous page; a page has 2,000 flows"),
    }),
    request: ({ query }) => ({ ...query, stale: false }),
    response: z.looseObject({ flows: z.array(schemaOf(FLOW)), nextCursor: z.string().optional() }),
    toJson: ({ flows, index, nextCursor }) => ({ flows: flows.map(flowRecord), index, nextCursor }),
  }),
  read(FlowsService.getFlow, getFlow, {
    roles: USERS,
    routes: [cancelRoute],
    route: "GET /v1/flows/{id}",
    summary: "Get a flow and its jobs, by its id or name, or by the name of its schedule",
    request: ({ id }) => ({ flow: id, stale: false }),
    response: schemaOf(FLOW_WITH_STEPS),
    toJson: flowDetail,
  }),
  idempotentWrite(FlowsService.rerunFlow, rerunFlow, {
    roles: OWNERS,
    limitBytes: BATCH_BYTES,
    routes: [rerunRoute],
  }),
];
