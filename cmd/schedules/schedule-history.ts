import type { ScheduleFiring } from "../../engine/client/client.ts";
import { HISTORY_PAGE_MAX } from "../../engine/model/schedule.ts";
import { firingRecord } from "../../engine/records/schedule-record.ts";
import { runDuration } from "../../engine/ui/view/runs/run-text.ts";
import { firingText } from "../../engine/ui/view/schedule-text.ts";
import { command, valueFlag } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { numeric, type Printing, printRows } from "../print/print.ts";
import { zonedTime } from "../print/zoned-time.ts";

export const scheduleHistory = command({
  name: "history",
  summary: "Show a schedule's runs, their flows or jobs, and why any did not start",
  operation: "Schedules.GetSchedule",
  examples: ["nl schedule history nightly", "nl schedule history nightly -o json"],
  args: {
    limit: valueFlag("N", "Show only the latest N runs"),
  },
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingClient(async (client, { invocation, world }) => {
    const wanted = invocation.integer("limit", 1, 1_000_000) ?? Number.POSITIVE_INFINITY;
    const newest: ScheduleFiring[] = [];
    let timezone = "UTC";
    for (let hasMore = true; hasMore; ) {
      const limit = Math.min(wanted - newest.length, HISTORY_PAGE_MAX);
      const page = { limit, before: newest.at(-1)?.instant ?? 0 };
      const { schedule } = orFail(await client.getScheduleHistory(invocation.first(), page));
      const history = schedule?.history ?? [];
      timezone = schedule?.definition?.timezone ?? timezone;
      newest.push(...history.toReversed());
      hasMore = history.length === limit && newest.length < wanted;
    }
    // An older server ignores the limit.
    printRows(newest.slice(0, wanted), printing(timezone, world.now()), { invocation, world });
    return 0;
  }),
});

const jobIds = ({ jobs }: ScheduleFiring): readonly string[] => jobs.map(({ id }) => id);

const printing = (timezone: string, now: number): Printing<ScheduleFiring> => ({
  columns: [
    { title: "TIME", value: ({ instant }) => zonedTime(instant, timezone) },
    { title: "ID", value: (firing) => firing.flowId ?? (jobIds(firing).join(" ") || "-") },
    numeric("TOOK", (firing) => runDuration(firing, now)),
    { title: "CAUSE", value: ({ cause }) => cause ?? "-" },
    { title: "WHAT", value: firingText },
    { title: "JOBS", value: (firing) => jobIds(firing).join(" ") || "-", isWide: true },
  ],
  data: firingRecord,
  name: (firing) => jobIds(firing).join(" "),
});
