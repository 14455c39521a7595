// A released import path. New code imports from the file named below.

export * from "../model/job-fields/spec-defaults.ts";
export type { ConcurrencyOverlap as Overlap, NotifyWhen as When } from "../model/job-spec.ts";
export * from "../model/job-spec.ts";
