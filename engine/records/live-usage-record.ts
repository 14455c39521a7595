import type { GetLiveUsageResponse, JobUsage, NodeUsage } from "../../proto/gen/nl/v1/usage.ts";
import type { LiveUsageRecord } from "./live-usage-schema.ts";

export const liveUsageRecord = (usage: GetLiveUsageResponse): LiveUsageRecord => ({
  nodes: usage.nodes.map(nodeUsageRecord),
  jobs: usage.jobs.map(jobUsageRecord),
  measuredAt: new Date(usage.measuredAt).toISOString(),
});

export const nodeUsageRecord = (node: NodeUsage): LiveUsageRecord["nodes"][number] => ({
  ...node,
  cpuUsedMillis: node.cpuUsedMillis ?? null,
  memoryUsedBytes: node.memoryUsedBytes ?? null,
  diskFreeBytes: node.diskFreeBytes ?? null,
  storeLimitBytes: node.storeLimitBytes ?? null,
});

export const jobUsageRecord = (job: JobUsage): LiveUsageRecord["jobs"][number] => ({
  ...job,
  cpuUsedMillis: job.cpuUsedMillis ?? null,
  memoryUsedBytes: job.memoryUsedBytes ?? null,
  peakMemoryBytes: job.peakMemoryBytes ?? null,
  cpuTimeMillis: job.cpuTimeMillis ?? null,
  throttledMillis: job.throttledMillis ?? null,
});
