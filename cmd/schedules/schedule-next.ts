import { parseInstant } from "../../engine/documents/parse-time.ts";
import { valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { withScheduleClient } from "../connection/with-schedule-client.ts";
import { type Printing, printRows } from "../print/print.ts";
import { zonedTime } from "../print/zoned-time.ts";

const COUNT = 10;
const COUNT_MAX = 1_000;

export const scheduleNext = command({
  name: "next",
  summary: "Show a schedule's next run times in its time zone and in UTC",
  operation: "Schedules.GetSchedule",
  examples: ["nl schedule next nightly", "nl schedule next nightly 3 --after 2027-03-27"],
  args: {
    after: valueFlag("DATE", "Show run times after this date (UTC)"),
  },
  positionals: { name: "NAME [N]", min: 1, max: 2 },
  run: (args, world) => {
    const [name = "", count = String(COUNT)] = args.positionals;
    const nextCount = /^\d{1,4}$/.test(count) ? Number(count) : 0;
    if (nextCount < 1 || nextCount > COUNT_MAX) {
      throw new UsageError(`N must be an integer from 1 to ${COUNT_MAX}, not "${count}"`);
    }
    const after = parseStartTime(args.after ?? null, world.now());
    return withScheduleClient({ args, world }, async (client) => {
      const { schedule, next } = orFail(await client.getSchedule(name, { nextCount, after }));
      printRows(next, printing(schedule?.definition?.timezone ?? "UTC"), { args, world });
    });
  },
});

function parseStartTime(text: string | null, now: number): number {
  if (text === null) return 0;
  const at = parseInstant(text, { now, timezone: "UTC", isFuture: true });
  if (at.ok) return at.value;
  throw new UsageError(`--after "${text}" ${at.error}`);
}

const printing = (timezone: string): Printing<number> => ({
  columns: [
    { title: "TIME", value: (at) => zonedTime(at, timezone) },
    { title: "UTC", value: (at) => new Date(at).toISOString().slice(0, 19).replace("T", " ") },
  ],
  data: (at) => ({ at: new Date(at).toISOString() }),
  name: (at) => new Date(at).toISOString(),
});
