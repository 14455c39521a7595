import type { SlurmJob } from "../../engine/client/client.ts";
import { localTime, localZone } from "../../engine/lib/time/local-time.ts";

/** `[DAYS-]HH:MM:SS`, as sacct prints it. */
export function longDuration(millis: number): string {
  const days = Math.floor(millis / 86_400_000);
  return `${days > 0 ? `${days}-` : ""}${new Date(millis).toISOString().slice(11, 19)}`;
}

/** As squeue prints it: `0:07`, `1:30:00`, `2-00:00:00`. */
export const shortDuration = (millis: number): string =>
  longDuration(millis).replace(/^(?:00:)?0?(?=\d)/, "");

/** In local time, without the zone. */
export const formatTime = (millis: number): string => localTime(millis, localZone()).slice(0, 19);

export function elapsedMillis({ state, startedAt, finishedAt }: SlurmJob, now: number): number {
  const end = state === "running" ? now : finishedAt;
  return startedAt === 0 ? 0 : Math.max(0, end - startedAt);
}
