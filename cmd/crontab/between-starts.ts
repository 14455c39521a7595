import type { Client } from "../../engine/client/client.ts";
import { isDueBetween } from "../../engine/schedules/documents-parser.ts";
import { Interrupted } from "../cli/interrupted.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { collectJobs } from "../jobs/select/job-pages.ts";
import type { Steps } from "../print/steps.ts";
import { awaitNextSecond } from "./crontab-text.ts";
import type { EntryLine } from "./entry-lines.ts";

const POLL_MILLIS = 200;

/** A line for every minute can thus move between the seconds 10 and 40. */
const AFTER_START_MILLIS = 10_000;
const BEFORE_START_MILLIS = 20_000;

/** A run may wait for ever, for example if its node is down. */
const UNSTARTED_LIMIT_MILLIS = 60_000;

export type WaitOptions = {
  readonly steps: Steps;
  readonly world: World;
  /** The `unstartedRuns` of the lines that return to cron. */
  readonly unstarted: () => Promise<readonly string[]>;
};

/**
 * Cron and nl read the crontab at different moments, so a line must not move between those. A run
 * that found no prefix would skip a time that cron has already passed.
 */
export async function awaitBetweenStarts(
  lines: Iterable<EntryLine>,
  { steps, world, unstarted }: WaitOptions,
): Promise<void> {
  const times = [...lines].map(timesOf);
  const holds = (now = world.now()): boolean =>
    !times.some((one) => isDueBetween(one, now - AFTER_START_MILLIS, now + BEFORE_START_MILLIS));
  let announced = "";
  const wait = (waiting: string, work: () => Promise<void>): Promise<void> => {
    if (!world.errIsTerminal && waiting !== announced) steps.line(`  ${waiting}`);
    announced = waiting;
    return steps.step(waiting, work, () => null);
  };
  const awaitGap = async (): Promise<void> => {
    if (holds()) return;
    await wait("waiting until this minute's lines have started", () => waitUntil(holds, world));
  };
  await awaitNextSecond();
  await awaitGap();
  const deadline = world.now() + UNSTARTED_LIMIT_MILLIS;
  let names = await unstarted();
  while (names.length > 0 || !holds()) {
    if (world.interrupted.aborted) throw new Interrupted("no line was moved");
    if (world.now() > deadline) break;
    await wait("waiting until nl has started its runs", awaitNextSecond);
    await awaitGap();
    names = await unstarted();
  }
  for (const name of names) steps.warn(`a time of ${name} may be skipped: its run is late`);
  await awaitGap();
}

/** Those of the schedules with a due time whose run may not have checked the crontab yet. */
export async function unstartedRuns(
  client: Client,
  names: readonly string[],
  world: World,
): Promise<readonly string[]> {
  if (names.length === 0) return [];
  const now = world.now();
  const { schedules } = orFail(await client.listSchedules());
  const due = schedules.filter(({ nextAt }) => nextAt > 0 && nextAt <= now);
  const jobs = await collectJobs(client, { states: ["pending", "assigned", "running"] });
  const starting = jobs.filter(
    ({ state, startedAt }) => state !== "running" || startedAt > now - AFTER_START_MILLIS,
  );
  const late = new Set([
    ...due.flatMap(({ definition }) => (definition?.paused ? [] : definition?.name)),
    ...starting.map(({ schedule }) => schedule),
  ]);
  return names.filter((name) => late.has(name));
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
