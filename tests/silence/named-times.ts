import { MINUTE, type Plan } from "./scenario.ts";
import type { Line, Message } from "./site.ts";

/** The times from `first` on, up to but excluding `until`. */
export type Named = { readonly first: number; readonly until: number };

/** The first time of a text, and the first of its list. Others are those of needs or of a command. */
const NAMED_TIME = /(?:^.*?|also without a result: )(\d{4}-[\d-]+T[\d:]+Z)/g;

/**
 * What a message of `stuck` or `missed` stands for: its earliest time, and the later ones until a run
 * starts. With `overlap: replace` each time starts, so a run must finish. Null if it names no time.
 *
 * A message is received a moment after it was sent. With `isEarliest`, a start in between counts.
 */
export function namedTimes(
  { text, receivedAt }: Message,
  { plan, lines }: { readonly plan: Plan; readonly lines: readonly Line[] },
  isEarliest = false,
): Named | null {
  const times = [...text.matchAll(NAMED_TIME)].map(([, time = ""]) => Date.parse(time));
  if (times.length === 0) return null;
  const moves =
    plan.overlap === "replace"
      ? lines.filter(({ exitCode }) => exitCode !== undefined).map(({ endedAt }) => endedAt)
      : lines.map(({ startedAt }) => startedAt);
  const sentAt = receivedAt - (isEarliest ? MINUTE : 0);
  return {
    first: Math.min(...times),
    until: Math.min(...moves.filter((at) => at > sentAt)),
  };
}
