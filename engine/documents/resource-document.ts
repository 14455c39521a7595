import { z } from "zod";
import { RESOURCE_AMOUNT_MAX } from "./jobs/resource-rules.ts";

const amount = z.int().min(0).max(RESOURCE_AMOUNT_MAX);

/** One entry under `resources` in a file for `nl apply`. A number is the cluster's amount. */
export const resourceDocument = z.union([
  amount,
  z.strictObject({
    cluster: amount.optional().describe("The amount in the whole cluster"),
    nodes: z
      .record(z.string().min(1), amount)
      .optional()
      .describe("The amount on a node, by its name, or * for each node"),
  }),
]);

export type ResourceDocument = z.infer<typeof resourceDocument>;
