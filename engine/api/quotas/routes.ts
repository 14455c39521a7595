import { z } from "zod";
import { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import { done } from "../../records/cluster-schema.ts";
import { flag, since } from "../http/input.ts";
import { type Route, translated } from "../http/route.ts";

const limit = z.int().min(0).max(1_000_000).default(0);

const quota = z.looseObject({
  user: z.string().describe("a name, or * for everybody without a quota of their own"),
  running: z.number().describe("jobs that have a node; 0: no limit"),
  jobs: z.number().describe("jobs that are not over; 0: no limit"),
  share: z.number().describe("of a full cluster, beside the others"),
  isOwn: z.boolean().describe("false: a user with jobs, for whom that of * holds"),
});

const usage = z.looseObject({
  day: z.iso.date(),
  subject: z.string().describe("such as user/alice, or team=finance"),
  attempts: z.number(),
  failures: z.number(),
  coreHours: z.number().describe("as they were reserved"),
});

const HOUR_MILLIS = 3_600_000;

export const QUOTA_ROUTES: readonly Route[] = [
  translated(SharesService.listUsage, {
    summary: "What jobs have had, by day",
    query: z.strictObject({
      since: since.optional().describe("from the day of this time on"),
      byLabel: flag.default(false).describe("by label, else by user"),
    }),
    request: ({ query }) => ({ since: query.since ?? 0, byLabel: query.byLabel }),
    answer: z.looseObject({ days: z.array(usage) }),
    show: ({ days, index }) => ({
      days: days.map((one) => ({
        ...one,
        day: new Date(one.day).toISOString().slice(0, 10),
        coreHours: one.coreMillis / HOUR_MILLIS,
      })),
      index,
    }),
  }),
  translated(SharesService.listQuotas, {
    summary: "What users may have at a time",
    request: () => ({}),
    answer: z.looseObject({ quotas: z.array(quota) }),
    show: (response) => response,
  }),
  translated(SharesService.setQuota, {
    summary: "Limit a user, or * for everybody",
    body: z.strictObject({ running: limit, jobs: limit, share: limit }),
    request: ({ id, body }) => ({ user: id, ...body }),
    answer: done,
    show: (response) => response,
  }),
];
