/** The offset `offsets[i]` applies from `bounds[i]` up to `bounds[i + 1]`. Both are milliseconds. */
export type Zone = { readonly bounds: readonly number[]; readonly offsets: readonly number[] };

/** One edition of the time zone database. */
export type ZoneRules = {
  /** As IANA names it: `2026f`. */
  readonly version: string;
  readonly names: () => readonly string[];
  /** Ignores case. The runtime's data stands in for a zone or a time that is not covered. */
  readonly zone: (name: string) => Zone | undefined;
};

/** Leaves every zone to the data of the JavaScript runtime, which may be years old. */
export const RUNTIME_RULES: ZoneRules = {
  version: "legacy",
  names: () => [],
  zone: () => undefined,
};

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
  const zone = provider().zone(timezone);
  return zone?.offsets[spanAt(zone, at)] ?? runtimeOffset(at, timezone);
}

/** The index of the last bound at or before `at`; -1 if there is none. */
export function spanAt({ bounds }: Zone, at: number): number {
  let [low, high] = [0, bounds.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((bounds[middle] ?? 0) <= at) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

/** The offset in the runtime's own data. Throws if it does not know the zone. */
export function runtimeOffset(at: number, timeZone: string): number {
  if (timeZone === "UTC") return 0;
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
