const WORDS = new Intl.RelativeTimeFormat("en", { style: "narrow", numeric: "always" });

const UNITS = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
  ["second", 1_000],
] as const;

/** Relative time in the largest whole unit: `5m ago`, `in 2h`. */
export function relativeTime(unixMillis: number, now: number): string {
  const millis = unixMillis - now;
  for (const [unit, size] of UNITS) {
    const count = Math.trunc(millis / size);
    if (count !== 0) return WORDS.format(count, unit);
  }
  return "now";
}
