import { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import { type Method, method } from "../pipeline/method.ts";
import { listResources, setResource } from "./resources.ts";

export const RESOURCE_METHODS: readonly Method[] = [
  method(SharesService.listResources, listResources),
  method(SharesService.setResource, setResource),
];
