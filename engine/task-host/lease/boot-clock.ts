import { readFileSync } from "node:fs";

/**
 * Milliseconds since boot, including suspend (CLOCK_BOOTTIME), with 10 ms resolution. The agent
 * and the task host read the same clock, so lease times mean the same in both.
 */
export function bootMillis(): number {
  const [uptime = "0"] = readFileSync("/proc/uptime", "latin1").split(" ");
  return Math.round(Number(uptime) * 1000);
}

let knownBootId: string | null = null;

/** Changes with every boot. Times from another boot are meaningless. */
export function bootId(): string {
  knownBootId ??= readFileSync("/proc/sys/kernel/random/boot_id", "latin1").trim();
  return knownBootId;
}
