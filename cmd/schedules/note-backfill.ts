import type { Client, Schedule } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
import { localDate } from "../../engine/lib/local-time.ts";
import { HISTORY_PAGE_MAX } from "../../engine/model/schedule.ts";
import { backfillNotes } from "../../engine/records/backfill-notes.ts";
import { backfillTimeRecord } from "../../engine/records/schedule-record.ts";
import { runState } from "../../engine/ui/view/schedule-text.ts";
import type { World } from "../cli/world.ts";

type Request = Parameters<Client["backfillSchedule"]>[0];

type Plan = {
  readonly times: readonly { readonly at: number; readonly skip: boolean }[];
  readonly timezone: string;
};

/** Prints what a backfill repeats, or leaves undone, that its range does not show. */
export async function noteBackfill(client: Client, request: Request, world: World): Promise<void> {
  const planned = await client.backfillSchedule({ ...request, dryRun: true });
  const known = await client.getScheduleHistory(request.name, {
    limit: HISTORY_PAGE_MAX,
    before: 0,
  });
  const schedule = known.ok ? known.value.schedule : undefined;
  if (!planned.ok || schedule === undefined) return;
  const { times, timezone } = planned.value;
  const notes =
    request.rerun || request.fromStep || request.onlyStep
      ? stepsLeft(schedule, request)
      : [
          ...backfillNotes(times.map(backfillTimeRecord), timezone),
          ...succeededDays(schedule, planned.value),
        ];
  for (const note of notes) world.err(`note: ${note}\n`);
}

function stepsLeft({ definition }: Schedule, { onlyStep }: Request): readonly string[] {
  const next = (definition?.jobs ?? [])
    .filter(({ spec }) =>
      spec?.after.some(({ job, when }) => job === onlyStep && when !== "failure"),
    )
    .map(({ name }) => cleanLine(name));
  if (next.length === 0) return [];
  const remedy = `repeat the backfill with --from-step ${next.join(", then ")} instead of --only`;
  return [`the steps after ${onlyStep} do not run, and become out of date; to run them, ${remedy}`];
}

/** A backfill skips times, not days, so it repeats the days from before a change of the daily time. */
function succeededDays({ history }: Schedule, { times, timezone }: Plan): readonly string[] {
  const byDay = new Map(times.map(({ at, skip }) => [localDate(at, timezone), skip]));
  const days = history
    .filter((run) => runState(run) === "completed")
    .map((run) => localDate(run.instant, run.timezone ?? timezone))
    .filter((day) => byDay.get(day) === false);
  if (byDay.size < times.length || days.length === 0) return [];
  return [`these days succeeded at another time, and run again: ${[...new Set(days)].join(", ")}`];
}
