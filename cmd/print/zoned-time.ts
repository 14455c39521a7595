import { localTime, offsetName } from "../../engine/lib/time/local-time.ts";

/** `2026-12-25 02:15 UTC+1`: the local time in that zone. */
export function zonedTime(at: number, timezone: string): string {
  // Most schedules fire on the minute.
  const length = (at % 60_000 === 0 ? "YYYY-MM-DD hh:mm" : "YYYY-MM-DD hh:mm:ss").length;
  const time = localTime(at, timezone).slice(0, length).replace("T", " ");
  return `${time} ${offsetName(at, timezone)}`;
}
