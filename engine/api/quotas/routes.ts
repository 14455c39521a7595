import { z } from "zod";
import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { SharesService, type UsageOfDay } from "../../../proto/gen/nl/v1/shares.ts";
import { done } from "../../records/cluster-schema.ts";
import { liveUsageRecord } from "../../records/live-usage-record.ts";
import { liveUsage } from "../../records/live-usage-schema.ts";
import { measured } from "../../records/schema-parts.ts";
import { usageRecord } from "../../records/usage-record.ts";
import { flag, since } from "../http/input.ts";
import { type Route, translated } from "../http/route.ts";

const limit = z.int().min(0).max(1_000_000).default(0);

const quota = z.looseObject({
  user: z.string().describe("a user name, or * for all users without their own quota"),
  running: z.number().describe("maximum jobs assigned to a node or running; 0 means no limit"),
  jobs: z.number().describe("maximum unfinished jobs; 0 means no limit"),
  share: z.number().describe("relative share of a full cluster"),
  isOwn: z.boolean().describe("false for a user with jobs to whom the quota of * applies"),
});

const usage = z.looseObject({
  day: z.iso.date(),
  subject: z.string().describe("such as user/alice, or team=finance"),
  attempts: z.number(),
  failures: z.number(),
  coreHours: z.number().describe("based on the reserved amount"),
  gibibyteHours: z.number().describe("based on the reserved amount"),
  usedCoreHours: measured,
  cpuMeasuredAttempts: z.number().describe("the attempts that usedCoreHours covers"),
  peakGibibyteHours: measured,
  memoryMeasuredAttempts: z.number().describe("the attempts that peakGibibyteHours covers"),
});

/** The measured sums are given only in hours, where null tells unknown from zero. */
function dayRecord(day: UsageOfDay) {
  const { usedCoreMillis: _cpu, peakMebibyteSeconds: _memory, ...reserved } = day;
  return { ...reserved, ...usageRecord(day) };
}

export const QUOTA_ROUTES: readonly Route[] = [
  translated(SharesService.listUsage, {
    summary: "Get resource usage by day",
    query: z.strictObject({
      since: since.optional().describe("start from the day that contains this time"),
      byLabel: flag.default(false).describe("group by this label instead of by user"),
    }),
    request: ({ query }) => ({ since: query.since ?? 0, byLabel: query.byLabel }),
    answer: z.looseObject({ days: z.array(usage) }),
    show: ({ days, index }) => ({
      days: days.map(dayRecord),
      index,
    }),
  }),
  translated(NodesService.getLiveUsage, {
    summary: "Get the used and reserved CPU and memory of nodes and running jobs",
    request: () => ({}),
    answer: liveUsage,
    show: liveUsageRecord,
  }),
  translated(SharesService.listQuotas, {
    summary: "List quotas",
    request: () => ({}),
    answer: z.looseObject({ quotas: z.array(quota) }),
    show: (response) => response,
  }),
  translated(SharesService.setQuota, {
    summary: "Set the quota of a user, or the default quota (*)",
    body: z.strictObject({ running: limit, jobs: limit, share: limit }),
    request: ({ id, body }) => ({ user: id, ...body }),
    answer: done,
    show: (response) => response,
  }),
];
