import type { Clock } from "../platform/clock.ts";
import type { Logger } from "../platform/logger.ts";

/** A line that has not occurred for this long counts as new. */
const QUIET_MILLIS = 10 * 60_000;
/** Beyond this, the line that occurred least recently is forgotten. */
const LINES_MAX = 1_000;
const UNTHINNED_MAX = 3;

type Seen = { readonly count: number; readonly atMillis: number };

/**
 * Keeps a lasting problem from filling the log. A warning or error that keeps occurring is written
 * three times, and then whenever its count has doubled. Numbers in its fields may differ.
 */
export function thinRepeats(logger: Logger, clock: Pick<Clock, "monotonicMillis">): Logger {
  const seen = new Map<string, Seen>();
  const countOccurrence = (key: string): number => {
    const [last, atMillis] = [seen.get(key), clock.monotonicMillis()];
    const count = last && atMillis - last.atMillis < QUIET_MILLIS ? last.count + 1 : 1;
    seen.delete(key);
    seen.set(key, { count, atMillis });
    if (seen.size > LINES_MAX) seen.delete(seen.keys().next().value ?? key);
    return count;
  };
  return {
    ...logger,
    log(level, message, fields = {}) {
      if (level === "debug" || level === "info") return logger.log(level, message, fields);
      const texts = Object.values(fields).filter((value) => typeof value === "string");
      const count = countOccurrence([message, ...texts].join("\n"));
      if (count <= UNTHINNED_MAX) logger.log(level, message, fields);
      else if (Number.isInteger(Math.log2(count))) {
        logger.log(level, message, { ...fields, occurrences: count });
      }
    },
  };
}
