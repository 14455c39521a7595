// A released import path. New code imports from the file named below.

export * from "../model/job-fields/spec-defaults.ts";
export * from "../model/job-spec.ts";
