/** One edition of the time zone database. */
export type ZoneRules = {
  /** As IANA names it: `2026f`. */
  readonly version: string;
  /** Milliseconds ahead of UTC; undefined if these rules do not cover that zone and time. */
  readonly offset: (at: number, timezone: string) => number | undefined;
};

/** Leaves every zone to the data of the JavaScript runtime, which may be years old. */
export const RUNTIME_RULES: ZoneRules = { version: "", offset: () => undefined };

/** Creating a formatter takes far longer than using it. There are a few hundred zones. */
const FORMATTERS_MAX = 1_024;
const formatters = new Map<string, Intl.DateTimeFormat>();

let provider = (): ZoneRules => RUNTIME_RULES;

/** Sets the rules of this process. They differ between nodes, so apply must never read them. */
export function setZoneRules(rules: () => ZoneRules): void {
  provider = rules;
}

export const zoneRules = (): ZoneRules => provider();

/** The milliseconds by which a zone is ahead of UTC. Every local time derives from this. */
export function zoneOffset(at: number, timezone: string): number {
  if (timezone === "UTC") return 0;
  return provider().offset(at, timezone) ?? runtimeOffset(at, timezone);
}

/** The offset in the runtime's own data. Throws if it does not know the zone. */
export function runtimeOffset(at: number, timeZone: string): number {
  if (formatters.size >= FORMATTERS_MAX) formatters.clear();
  const formatter =
    formatters.get(timeZone) ??
    new Intl.DateTimeFormat("en", { timeZone, timeZoneName: "longOffset" });
  formatters.set(timeZone, formatter);
  const [, sign, hours = 0, minutes = 0, seconds = 0] =
    /([+-])(\d\d):(\d\d)(?::(\d\d))?$/.exec(formatter.format(at)) ?? [];
  const millis = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000;
  return sign === "-" ? -millis : millis;
}
