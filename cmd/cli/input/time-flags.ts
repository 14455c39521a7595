import { parseSince } from "../../../engine/documents/since.ts";
import { isTimeOfDay } from "../../../engine/documents/time-words.ts";
import { valueFlag } from "../command.ts";
import type { Invocation } from "../invocation.ts";
import { UsageError } from "../usage-error.ts";
import type { World } from "../world.ts";

/** A flag that takes a point in time. */
export const timeArg = (purpose: string) =>
  valueFlag("TIME", `${purpose} (2h, 03:00, yesterday or a date)`);

/** Unix milliseconds; 0 if the flag was not given. */
export function timeFlag(flag: string, invocation: Invocation, world: Pick<World, "now">): number {
  const text = invocation.text(flag);
  if (text === null) return 0;
  const at = parseSince(text, world.now());
  // 0 would read as a missing flag.
  if (at.ok) return Math.max(1, at.value);
  throw new UsageError(`--${flag} "${text}" ${at.error}`);
}

/** `--since` and `--until`. Two times of day are less than a day apart, also across midnight. */
export function periodFlags(
  invocation: Invocation,
  world: Pick<World, "now">,
): { readonly since: number; readonly until: number } {
  const since = timeFlag("since", invocation, world);
  const until = timeFlag("until", invocation, world);
  const areTimesOfDay = ["since", "until"].every((flag) =>
    isTimeOfDay(invocation.text(flag) ?? ""),
  );
  if (!areTimesOfDay || until > since) return { since, until };
  const next = new Date(until);
  return { since, until: next.setDate(next.getDate() + 1) };
}
