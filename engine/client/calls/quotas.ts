import { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import type { Client } from "../client.ts";
import { READ, type UnaryCalls, WRITE } from "../unary-calls.ts";

export type QuotaCalls = Pick<Client, "listUsage" | "listQuotas" | "setQuota">;

/** Who has had how much, and who may have how much. */
export const quotaCalls = (calls: UnaryCalls): QuotaCalls => ({
  listUsage: (request) => calls.call(SharesService.listUsage, request, READ),
  listQuotas: () => calls.call(SharesService.listQuotas, {}, READ),
  setQuota: (request) => calls.call(SharesService.setQuota, request, WRITE),
});
