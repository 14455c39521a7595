import type { Client } from "../../engine/client/client.ts";
import { localDate } from "../../engine/lib/local-time.ts";
import { HISTORY_PAGE_MAX } from "../../engine/model/schedule.ts";
import type { World } from "../cli/world.ts";

type Request = Parameters<Client["backfillSchedule"]>[0];

/** A backfill skips times, not days, so it repeats the days from before a change of the daily time. */
export async function noteSucceededDays(
  client: Client,
  request: Request,
  world: World,
): Promise<void> {
  const planned = await client.backfillSchedule({ ...request, dryRun: true });
  const known = await client.getScheduleHistory(request.name, {
    limit: HISTORY_PAGE_MAX,
    before: 0,
  });
  if (!planned.ok || !known.ok || request.rerun || request.fromStep || request.onlyStep) return;
  const { times, timezone } = planned.value;
  const byDay = new Map(times.map(({ at, skip }) => [localDate(at, timezone), skip]));
  const days = (known.value.schedule?.history ?? [])
    .filter(({ jobs, flowState }) => (flowState || jobs[0]?.state) === "completed")
    .map(({ instant }) => localDate(instant, timezone))
    .filter((day) => byDay.get(day) === false);
  if (byDay.size < times.length || days.length === 0) return;
  world.err(
    `note: these days succeeded at another time, and run again: ${[...new Set(days)].join(", ")}\n`,
  );
}
