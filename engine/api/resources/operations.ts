import { z } from "zod";
import { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import { RESOURCE_AMOUNT_MAX } from "../../documents/jobs/resource-rules.ts";
import { done, resourcePool } from "../../records/cluster-schema.ts";
import { idempotentWrite, type Operation, read } from "../operations/declare.ts";
import { OPERATORS, USERS } from "../operations/grants.ts";
import { listResources, setResource } from "./resources.ts";

const node = z.string().describe("a node's name, * for each node, or empty for the cluster");

const resource = z.looseObject({
  name: z.string(),
  amounts: z.array(z.looseObject({ node, amount: z.number() })),
  principal: z.string().describe("the user who last changed it"),
  project: z.string().optional().describe("the project that it was applied under"),
  owner: z.string().optional().describe("its owner, if another user changed it last"),
});

const change = z.strictObject({
  node: node.default(""),
  amount: z.int().min(0).max(RESOURCE_AMOUNT_MAX).nullable().describe("null removes the amount"),
});

export const RESOURCE_OPERATIONS: readonly Operation[] = [
  read(SharesService.listResources, listResources, {
    roles: USERS,
    route: "GET /v1/resources",
    summary: "List GPUs and named resources, and the jobs that hold them",
    response: z.looseObject({ resources: z.array(resource), pools: z.array(resourcePool) }),
  }),
  idempotentWrite(SharesService.setResource, setResource, {
    roles: OPERATORS,
    route: "POST /v1/resources/{id}",
    summary: "Set or remove amounts of a named resource",
    body: z.strictObject({
      changes: z.array(change),
      replace: z.boolean().default(false).describe("also remove the amounts that are not listed"),
    }),
    request: ({ id, body }) => ({
      name: id,
      changes: body.changes.map((one) => ({ node: one.node, amount: one.amount ?? undefined })),
      replace: body.replace,
      dryRun: false,
    }),
    response: done,
  }),
];
