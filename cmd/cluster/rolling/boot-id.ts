import { readFileSync } from "node:fs";
import { orNull } from "../../../engine/lib/result.ts";

/** Of `starttime` among the fields after the command's name (proc_pid_stat(5)). */
const START_TIME_FIELD = 19;

/** Differs between machines and boots, also of containers that share a kernel. Empty if unknown. */
export function bootId(): string {
  const read = (path: string): string => orNull(() => readFileSync(path, "utf8").trim()) ?? "";
  const kernel = read("/proc/sys/kernel/random/boot_id");
  const init = read("/proc/1/stat").split(") ").at(-1)?.split(" ")[START_TIME_FIELD];
  return kernel === "" ? "" : Bun.hash(`${kernel} ${init}`).toString(36);
}
