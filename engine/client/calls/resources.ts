import {
  type ListResourcesResponse,
  type SetResourceRequest,
  type SetResourceResponse,
  SharesService,
} from "../../../proto/gen/nl/v1/shares.ts";
import type { Answer } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type ResourceCalls = {
  listResources(): Answer<ListResourcesResponse>;
  setResource(request: SetResourceRequest): Answer<SetResourceResponse>;
};

/** GPUs and named resources. */
export const resourceCalls = (calls: UnaryCalls): ResourceCalls => ({
  listResources: () => calls.call(SharesService.listResources, {}),
  setResource: (request) => calls.call(SharesService.setResource, request),
});
