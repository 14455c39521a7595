// A released import path. New code imports from the file named below.
export type { MemberCalls } from "./calls/members.ts";
export { memberCalls } from "./calls/members.ts";
