// A released import path. New code imports from the file named below.
export type { QuotaCalls as ShareCalls } from "./calls/quotas.ts";
export { quotaCalls as shareCalls } from "./calls/quotas.ts";
