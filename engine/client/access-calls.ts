// A released import path. New code imports from the file named below.
export type { AccessCalls } from "./calls/access.ts";
export { accessCalls } from "./calls/access.ts";
