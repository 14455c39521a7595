import { NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import {
  type ListQuotasResponse,
  type ListUsageRequest,
  type ListUsageResponse,
  type SetQuotaRequest,
  type SetQuotaResponse,
  SharesService,
} from "../../../proto/gen/nl/v1/shares.ts";
import type { GetLiveUsageResponse } from "../../../proto/gen/nl/v1/usage.ts";
import type { Answer } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type QuotaCalls = {
  listUsage(request: ListUsageRequest): Answer<ListUsageResponse>;
  /** Used and reserved CPU and memory of every node and running job. Cheap to poll. */
  getLiveUsage(): Answer<GetLiveUsageResponse>;
  listQuotas(): Answer<ListQuotasResponse>;
  setQuota(request: SetQuotaRequest): Answer<SetQuotaResponse>;
};

/** Resource usage and quotas. */
export const quotaCalls = (calls: UnaryCalls): QuotaCalls => ({
  listUsage: (request) => calls.call(SharesService.listUsage, request),
  getLiveUsage: () => calls.call(NodesService.getLiveUsage, {}),
  listQuotas: () => calls.call(SharesService.listQuotas, {}),
  setQuota: (request) => calls.call(SharesService.setQuota, request),
});
