import { isTimeOfDay, parseInstant } from "../../../engine/documents/parse-time.ts";
import { localZone } from "../../../engine/lib/time/local-time.ts";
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
  const at = parseInstant(text, { now: world.now(), timezone: localZone() });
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
  const context = { now: since, timezone: localZone(), isFuture: true };
  const next = parseInstant(invocation.text("until") ?? "", context);
  return { since, until: next.ok ? next.value : until };
}
