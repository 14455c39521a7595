// A released import path. New code imports from the file named below.
export { TRY_MILLIS, waitJob } from "./calls/wait-job.ts";
