import type { ScheduleFiring } from "../../engine/client/client.ts";
import { firingRecord } from "../../engine/records/schedule-record.ts";
import { firingText } from "../../engine/ui/view/schedule-text.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { withClient } from "../connection/with-client.ts";
import { type Printing, printRows } from "../print/print.ts";
import { zonedTime } from "../print/zoned-time.ts";

export const scheduleHistory = command({
  name: "history",
  summary: "Show a schedule's last 20 runs, their jobs, and why any did not start",
  examples: ["nl schedule history nightly", "nl schedule history nightly -o json"],
  positionals: { name: "NAME", min: 1, max: 1 },
  run: (invocation, world) =>
    withClient({ invocation, world }, async (client) => {
      const { schedule } = orFail(await client.getSchedule(invocation.first()));
      const timezone = schedule?.definition?.timezone ?? "UTC";
      const newest = (schedule?.history ?? []).toReversed();
      printRows(newest, printing(timezone), { invocation, world });
      return 0;
    }),
});

const idsOf = ({ jobs }: ScheduleFiring): readonly string[] => jobs.map(({ id }) => id);

const printing = (timezone: string): Printing<ScheduleFiring> => ({
  columns: [
    { title: "TIME", value: ({ instant }) => zonedTime(instant, timezone) },
    { title: "JOBS", value: (firing) => idsOf(firing).join(" ") || "-" },
    { title: "WHAT", value: firingText },
  ],
  data: firingRecord,
  name: (firing) => idsOf(firing).join(" "),
});
