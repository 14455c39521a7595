// A released import path. New code imports from the file named below.
export { listJobs } from "./calls/list-jobs.ts";
