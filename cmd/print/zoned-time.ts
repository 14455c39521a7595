/** `2026-12-25 02:15 GMT+1`: the local time in that zone. */
export function zonedTime(at: number, timeZone: string): string {
  const format = new Intl.DateTimeFormat("sv", {
    timeZone,
    year: "numeric",
    month: "2-digit",
    day: "2-digit",
    hour: "2-digit",
    minute: "2-digit",
    timeZoneName: "shortOffset",
    // Most schedules fire on the minute.
    ...(at % 60_000 === 0 ? {} : { second: "2-digit" }),
  });
  return format.format(at);
}
