import { type SetResourceRequest, SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type ResourceCalls = ReturnType<typeof resourceCalls>;

/** GPUs and named resources. */
export const resourceCalls = (calls: UnaryCalls) => ({
  listResources: () => calls.call(SharesService.listResources, {}),
  setResource: (request: SetResourceRequest) => calls.call(SharesService.setResource, request),
});
