import { parseDuration } from "../../../engine/documents/durations.ts";
import { UsageError } from "../usage-error.ts";

/** Milliseconds of a flag like `90s`, `10m` or `1h30m`. */
export function durationFlag(name: string, text: string): number {
  const parsed = parseDuration(text);
  if (parsed.ok) return parsed.value;
  throw new UsageError(`--${name} "${text}" ${parsed.error}`, "write 500ms, 90s, 10m or 1h30m");
}

/** For requests in which 0 means that nothing was said: no time at all is the shortest there is. */
export const givenDuration = (name: string, text: string): number =>
  Math.max(1, durationFlag(name, text));
