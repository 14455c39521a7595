import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import {
  type ListUsageRequest,
  type SetQuotaRequest,
  SharesService,
} from "../../../proto/gen/nl/v1/shares.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type QuotaCalls = ReturnType<typeof quotaCalls>;

/** Resource usage and quotas. */
export const quotaCalls = (calls: UnaryCalls) => ({
  listUsage: (request: ListUsageRequest) => calls.call(SharesService.listUsage, request),
  /** Used and reserved CPU and memory of every node and running job. Cheap to poll. */
  getLiveUsage: () => calls.call(NodesService.getLiveUsage, {}),
  listQuotas: () => calls.call(SharesService.listQuotas, {}),
  setQuota: (request: SetQuotaRequest) => calls.call(SharesService.setQuota, request),
});
