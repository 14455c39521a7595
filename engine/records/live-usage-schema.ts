import { z } from "zod";
import type { JobUsage, NodeUsage } from "../../proto/gen/nl/v1/usage.ts";
import { measured, number, type ShapeOf, text, time } from "./schema-parts.ts";

const reservedAndUsed = {
  cpuReservedMillis: number.describe("Thousandths of a core"),
  memoryReservedBytes: number,
  cpuUsedMillis: measured,
  memoryUsedBytes: measured,
};

const node = z.strictObject({
  nodeId: text,
  cpuMillis: number,
  memoryBytes: number,
  ...reservedAndUsed,
  diskFreeBytes: measured,
  storeLimitBytes: measured,
} satisfies ShapeOf<NodeUsage>);

export const jobUsage = z.strictObject({
  jobId: text,
  attemptId: text,
  nodeId: text,
  ...reservedAndUsed,
  peakMemoryBytes: measured,
  cpuTimeMillis: measured,
  throttledMillis: measured,
} satisfies ShapeOf<JobUsage>);

export const liveUsage = z
  .strictObject({ nodes: z.array(node), jobs: z.array(jobUsage), measuredAt: time })
  .meta({ id: "LiveUsage" });

export type LiveUsageRecord = z.infer<typeof liveUsage>;
