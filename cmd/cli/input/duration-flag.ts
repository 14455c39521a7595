import { parseDuration } from "../../../engine/documents/durations.ts";
import { UsageError } from "../usage-error.ts";

/** Milliseconds of a flag like `90s`, `10m` or `1h30m`. */
export function durationFlag(name: string, text: string): number {
  const parsed = parseDuration(text);
  if (parsed.ok) return parsed.value;
  throw new UsageError(
    `--${name} "${text}" ${parsed.error}`,
    "use a duration such as 500ms, 90s, 10m or 1h30m",
  );
}

/** For requests where 0 means unset: a zero duration becomes the shortest one, 1 ms. */
export const givenDuration = (name: string, text: string): number =>
  Math.max(1, durationFlag(name, text));
