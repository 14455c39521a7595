// A released import path. New code imports from the file named below.
export * from "../model/schedule.ts";
