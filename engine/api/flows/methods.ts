import { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import { type Method, method } from "../pipeline/method.ts";
import { getFlow, listFlows, rerunFlow, submitFlow } from "./flows.ts";

export const FLOW_METHODS: readonly Method[] = [
  method(FlowsService.submitFlow, submitFlow),
  method(FlowsService.listFlows, listFlows),
  method(FlowsService.getFlow, getFlow),
  method(FlowsService.rerunFlow, rerunFlow),
];
