// A released import path. New code imports from the file named below.
export type { FlowCalls as OrderCalls } from "./calls/flows.ts";
export { flowCalls as orderCalls } from "./calls/flows.ts";
