import { readFileSync } from "node:fs";

/** Holds the pid of the `reaper.ts` that a process runs under. */
export const REAPER_VARIABLE = "NL_TEST_REAPER";

/** Linux reports times in hundredths of a second on every architecture that nl supports. */
const TICKS_PER_SECOND = 100;

/** `children` covers the descendants that have ended and were collected. */
export function cpuSecondsOf(pid: number): { readonly own: number; readonly children: number } {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const sum = (at: number): number =>
    (Number(fields[at]) + Number(fields[at + 1])) / TICKS_PER_SECOND;
  return { own: sum(11), children: sum(13) };
}
