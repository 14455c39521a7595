import type { GetLiveUsageResponse, JobUsage, NodeUsage } from "../../proto/gen/nl/v1/usage.ts";
import { builderOf } from "./build-record.ts";
import { type JsonOf, listOf, measured, number, recordOf, text, time } from "./record-table.ts";

const RESERVED_AND_USED = {
  cpuReservedMillis: number.describe("Thousandths of a core"),
  memoryReservedBytes: number,
  cpuUsedMillis: measured,
  memoryUsedBytes: measured,
};

const NODE_USAGE = recordOf<NodeUsage>()({
  nodeId: text,
  cpuMillis: number,
  memoryBytes: number,
  ...RESERVED_AND_USED,
  diskFreeBytes: measured,
  storeLimitBytes: measured,
});

export const JOB_USAGE = recordOf<JobUsage>()({
  jobId: text,
  attemptId: text,
  nodeId: text,
  ...RESERVED_AND_USED,
  peakMemoryBytes: measured,
  cpuTimeMillis: measured,
  throttledMillis: measured,
});

export const LIVE_USAGE = recordOf<GetLiveUsageResponse>()(
  { nodes: listOf(NODE_USAGE), jobs: listOf(JOB_USAGE), measuredAt: time },
  "LiveUsage",
);

export type LiveUsageRecord = JsonOf<typeof LIVE_USAGE>;

export const liveUsageRecord = builderOf(LIVE_USAGE);
export const nodeUsageRecord = builderOf(NODE_USAGE);
export const jobUsageRecord = builderOf(JOB_USAGE);
