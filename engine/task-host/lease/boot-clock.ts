import { openSync, readFileSync, readSync } from "node:fs";

const uptimeBytes = Buffer.alloc(64);
/** Kept open, because the clock is read several times for each task. */
let uptimeFd: number | null = null;

/**
 * Milliseconds since boot, including suspend (CLOCK_BOOTTIME), with 10 ms resolution. The agent
 * and the task host read the same clock, so lease times mean the same in both.
 */
export function bootMillis(): number {
  uptimeFd ??= openSync("/proc/uptime", "r");
  const length = readSync(uptimeFd, uptimeBytes, 0, uptimeBytes.length, 0);
  return Math.round(Number.parseFloat(uptimeBytes.toString("latin1", 0, length)) * 1000);
}

let knownBootId: string | null = null;

/** Changes with every boot. Times from another boot are meaningless. */
export function bootId(): string {
  knownBootId ??= readFileSync("/proc/sys/kernel/random/boot_id", "latin1").trim();
  return knownBootId;
}
