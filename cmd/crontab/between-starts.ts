import { isDueBetween } from "../../engine/documents/schedules/is-due-between.ts";
import { Interrupted } from "../cli/interrupted.ts";
import type { World } from "../cli/world.ts";
import type { Steps } from "../print/steps.ts";
import { awaitNextSecond } from "./crontab-text.ts";
import type { EntryLine } from "./entry-lines.ts";

const POLL_MILLIS = 200;

/** A line for every minute can thus move between the seconds 10 and 40. */
const AFTER_START_MILLIS = 10_000;
const BEFORE_START_MILLIS = 20_000;

/** Cron and nl read the crontab at slightly different moments, so a line must not move between those. */
export async function awaitBetweenStarts(
  lines: Iterable<EntryLine>,
  steps: Steps,
  world: World,
): Promise<void> {
  await awaitNextSecond();
  const times = [...lines].map(timesOf);
  const holds = (now = world.now()): boolean =>
    !times.some((one) => isDueBetween(one, now - AFTER_START_MILLIS, now + BEFORE_START_MILLIS));
  const waiting = "waiting until this minute's lines have started";
  if (!world.errIsTerminal && !holds()) steps.line(`  ${waiting}`);
  await steps.step(
    waiting,
    () => waitUntil(holds, world),
    () => null,
  );
}

export async function waitUntil(holds: () => boolean, world: World): Promise<void> {
  while (!world.interrupted.aborted) {
    if (holds()) return;
    await Bun.sleep(POLL_MILLIS);
  }
  throw new Interrupted("no line was moved");
}

/** A line that nl cannot read may be due in any minute. */
function timesOf(line: EntryLine): { readonly cron: string; readonly timezone: string } {
  const fields = line.translate();
  const { cron = "* * * * *", timezone = "UTC" } = fields.ok ? fields.value : {};
  return { cron: String(cron), timezone: String(timezone) };
}
