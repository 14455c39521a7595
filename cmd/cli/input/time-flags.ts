import { isTimeOfDay, parseInstant } from "../../../engine/documents/parse-time.ts";
import { localZone } from "../../../engine/lib/time/local-time.ts";
import { type Values, valueFlag } from "../args.ts";
import { UsageError } from "../usage-error.ts";
import type { World } from "../world.ts";

type TimeArgs = Values<Record<"since" | "until", ReturnType<typeof timeArg>>>;

/** A flag that takes a point in time. */
export const timeArg = (purpose: string) =>
  valueFlag("TIME", `${purpose} (2h, 03:00, yesterday or a date)`);

/** Unix milliseconds; 0 if the flag was not given. */
export function timeFlag(
  flag: string,
  text: string | undefined,
  world: Pick<World, "now">,
): number {
  if (text === undefined) return 0;
  const at = parseInstant(text, { now: world.now(), timezone: localZone() });
  // 0 would read as a missing flag.
  if (at.ok) return Math.max(1, at.value);
  throw new UsageError(`--${flag} "${text}" ${at.error}`);
}

/** `--since` and `--until`. Two times of day are less than a day apart, also across midnight. */
export function periodFlags(
  args: TimeArgs,
  world: Pick<World, "now">,
): { readonly since: number; readonly until: number } {
  const since = timeFlag("since", args.since, world);
  const until = timeFlag("until", args.until, world);
  const areTimesOfDay = [args.since, args.until].every((text = "") => isTimeOfDay(text));
  if (!areTimesOfDay || until > since) return { since, until };
  const context = { now: since, timezone: localZone(), isFuture: true };
  const next = parseInstant(args.until ?? "", context);
  return { since, until: next.ok ? next.value : until };
}
