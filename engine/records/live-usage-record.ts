import type { GetLiveUsageResponse } from "../../proto/gen/nl/v1/usage.ts";
import type { LiveUsageRecord } from "./live-usage-schema.ts";

export const liveUsageRecord = (usage: GetLiveUsageResponse): LiveUsageRecord => ({
  nodes: usage.nodes.map((node) => ({
    ...node,
    cpuUsedMillis: node.cpuUsedMillis ?? null,
    memoryUsedBytes: node.memoryUsedBytes ?? null,
  })),
  jobs: usage.jobs.map((job) => ({
    ...job,
    cpuUsedMillis: job.cpuUsedMillis ?? null,
    memoryUsedBytes: job.memoryUsedBytes ?? null,
    peakMemoryBytes: job.peakMemoryBytes ?? null,
    cpuTimeMillis: job.cpuTimeMillis ?? null,
    throttledMillis: job.throttledMillis ?? null,
  })),
  measuredAt: new Date(usage.measuredAt).toISOString(),
});
