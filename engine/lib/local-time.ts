/** Creating a formatter takes far longer than using it. There are a few hundred zones. */
const FORMATTERS_MAX = 1_024;
const formatters = new Map<string, Intl.DateTimeFormat>();

/** RFC 3339 in an IANA time zone, to the second: `2026-12-24T02:15:00+01:00`, or `Z` for UTC. */
export function localTime(millis: number, timezone: string): string {
  const parts = formatterOf(timezone).formatToParts(millis);
  const part = (type: string): string => parts.find((one) => one.type === type)?.value ?? "";
  const [offset = "+00:00"] = /[+-]\d\d:\d\d/.exec(part("timeZoneName")) ?? [];
  const date = `${part("year")}-${part("month")}-${part("day")}`;
  const time = `${part("hour")}:${part("minute")}:${part("second")}`;
  return `${date}T${time}${offset === "+00:00" ? "Z" : offset}`;
}

/** The calendar date in an IANA time zone: `2026-12-24`. */
export const localDate = (millis: number, timezone: string): string =>
  localTime(millis, timezone).slice(0, "YYYY-MM-DD".length);

function formatterOf(timeZone: string): Intl.DateTimeFormat {
  const known = formatters.get(timeZone);
  if (known !== undefined) return known;
  if (formatters.size >= FORMATTERS_MAX) formatters.clear();
  const formatter = new Intl.DateTimeFormat("en", {
    timeZone,
    year: "numeric",
    month: "2-digit",
    day: "2-digit",
    hour: "2-digit",
    minute: "2-digit",
    second: "2-digit",
    hourCycle: "h23",
    timeZoneName: "longOffset",
  });
  formatters.set(timeZone, formatter);
  return formatter;
}

/** RFC 3339 in UTC, to the second. It needs no time zone data, so it is the same on every node. */
export const utcTime = (millis: number): string =>
  `${new Date(millis).toISOString().slice(0, 19)}Z`;
