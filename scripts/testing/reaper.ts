import { dlopen } from "bun:ffi";
import { writeFileSync } from "node:fs";
import { cpuSecondsOf, REAPER_VARIABLE } from "./cpu-time.ts";

/**
 * `reaper.ts FILE COMMAND…` runs a command, and writes the CPU seconds of all its processes to the
 * file. `time` would miss the nodes, because they detach. As a subreaper, this process inherits them.
 */

const PR_SET_CHILD_SUBREAPER = 36;

const [file = "", ...command] = process.argv.slice(2);
const { prctl, waitpid } = dlopen("libc.so.6", {
  prctl: { args: ["i32", "u64"], returns: "i32" },
  waitpid: { args: ["i32", "ptr", "i32"], returns: "i32" },
}).symbols;

prctl(PR_SET_CHILD_SUBREAPER, 1);
const { pid } = Bun.spawn(command, {
  env: { ...process.env, [REAPER_VARIABLE]: String(process.pid) },
  stdio: ["ignore", "inherit", "inherit"],
});
// The event loop never runs, so Bun does not collect the command first.
const status = new Int32Array(1);
while (waitpid(-1, status, 0) !== pid);
writeFileSync(file, String(cpuSecondsOf(process.pid).children));
const [word = 1] = status;
process.exit(word === 0 ? 0 : word >> 8 || 1);
