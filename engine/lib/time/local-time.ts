import { zoneOffset } from "./zone-rules.ts";

/** RFC 3339 in an IANA time zone, to the second: `2026-12-24T02:15:00+01:00`, or `Z` for UTC. */
export const localTime = (millis: number, timezone: string): string =>
  timeWithOffset(millis, zoneOffset(millis, timezone));

/** The calendar date in an IANA time zone: `2026-12-24`. */
export const localDate = (millis: number, timezone: string): string =>
  localTime(millis, timezone).slice(0, "YYYY-MM-DD".length);

/** RFC 3339 in UTC, to the second. It needs no time zone data, so it is the same on every node. */
export const utcTime = (millis: number): string =>
  `${new Date(millis).toISOString().slice(0, 19)}Z`;

/** RFC 3339 at a given offset from UTC, to the second. */
export function timeWithOffset(millis: number, offsetMillis: number): string {
  const time = utcTime(millis + offsetMillis);
  return offsetMillis === 0 ? time : time.replace("Z", offsetText(offsetMillis));
}

/** A zone's offset at a time, as people write it: `UTC`, `UTC+1`, `UTC-3:30`. */
export function offsetName(millis: number, timezone: string): string {
  const offsetMillis = zoneOffset(millis, timezone);
  if (offsetMillis === 0) return "UTC";
  return `UTC${offsetText(offsetMillis).replace(/(?<=[+-])0|:00$/g, "")}`;
}

const offsetText = (offsetMillis: number): string =>
  `${offsetMillis < 0 ? "-" : "+"}${utcTime(Math.abs(offsetMillis)).slice(11, 16)}`;

let findLocalZone = (): string => new Intl.DateTimeFormat().resolvedOptions().timeZone || "UTC";

/** Replaces the runtime's guess. `find` is called at the first use, which most commands never reach. */
export function setLocalZone(find: () => string): void {
  let zone: string | undefined;
  findLocalZone = () => {
    zone ??= find();
    return zone;
  };
}

/** The IANA name of the zone of this machine or browser. */
export const localZone = (): string => findLocalZone();
