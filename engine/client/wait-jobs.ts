// A released import path. New code imports from the file named below.
export { waitJobs } from "./calls/wait-jobs.ts";
