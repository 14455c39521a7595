// A released import path. New code imports from the file named below.
export type { TemplateCalls } from "./calls/templates.ts";
export { templateCalls } from "./calls/templates.ts";
