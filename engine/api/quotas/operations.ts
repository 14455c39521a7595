import { z } from "zod";
import { SharesService, type UsageOfDay } from "../../../proto/gen/nl/v1/shares.ts";
import { done } from "../../records/cluster-schema.ts";
import { measured } from "../../records/schema-parts.ts";
import { usageRecord } from "../../records/usage-record.ts";
import { flag, since } from "../http/input.ts";
import { idempotentWrite, type Operation, read } from "../operations/declare.ts";
import { OPERATORS, USERS } from "../operations/grants.ts";
import { listQuotas, listUsage, setQuota } from "./quotas.ts";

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

export const QUOTA_OPERATIONS: readonly Operation[] = [
  read(SharesService.listUsage, listUsage, {
    roles: USERS,
    route: "GET /v1/usage",
    summary: "Get resource usage by day",
    query: z.strictObject({
      since: since.optional().describe("start from the day that contains this time"),
      byLabel: flag.default(false).describe("group by the labels of the jobs instead of by user"),
    }),
    request: ({ query }) => ({ since: query.since ?? 0, byLabel: query.byLabel }),
    response: z.looseObject({ days: z.array(usage) }),
    toJson: ({ days, index }) => ({
      days: days.map(dayRecord),
      index,
    }),
  }),
  read(SharesService.listQuotas, listQuotas, {
    roles: USERS,
    route: "GET /v1/quotas",
    summary: "List quotas",
    response: z.looseObject({ quotas: z.array(quota) }),
  }),
  idempotentWrite(SharesService.setQuota, setQuota, {
    roles: OPERATORS,
    route: "POST /v1/quotas/{id}",
    summary: "Set the quota of a user, or the default quota (*)",
    body: z.strictObject({ running: limit, jobs: limit, share: limit }),
    request: ({ id, body }) => ({ user: id, ...body }),
    response: done,
  }),
];
