// A released import path. New code imports from the file named below.
export { saveSnapshot } from "./calls/save-snapshot.ts";
