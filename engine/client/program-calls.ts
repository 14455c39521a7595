// A released import path. New code imports from the file named below.
export { runExec as runProgram } from "./calls/exec.ts";
