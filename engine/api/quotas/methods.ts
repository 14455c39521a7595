import { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import { type Method, method } from "../pipeline/method.ts";
import { listQuotas, listUsage, setQuota } from "./quotas.ts";

export const QUOTA_METHODS: readonly Method[] = [
  method(SharesService.listUsage, listUsage),
  method(SharesService.listQuotas, listQuotas),
  method(SharesService.setQuota, setQuota),
];
