import type { UsageOfDay } from "../../engine/client/client.ts";
import { command } from "../cli/command.ts";
import { timeArg, timeFlag } from "../cli/input/time-flags.ts";
import { orFail } from "../cli/nl-failure.ts";
import { withClient } from "../connection/with-client.ts";
import { type Printing, printRows } from "../print/print.ts";

const HOUR_MILLIS = 3_600_000;
const MEBIBYTE_SECONDS_PER_HOUR = 1_024 * 3_600;

export const usage = command({
  name: "usage",
  summary: "Show reserved resources by day and user, or by label",
  examples: ["nl usage", "nl usage --since 7d --labels", "nl usage -o json"],
  args: {
    since: timeArg("Start from the day of this time"),
    labels: { type: "boolean", description: "Group by label instead of by user" },
  },
  run: (invocation, world) => {
    const since = timeFlag("since", invocation, world);
    const byLabel = invocation.isSet("labels");
    return withClient({ invocation, world }, async (client) => {
      const { days } = orFail(await client.listUsage({ since, byLabel }));
      printRows(days, PRINTING, { invocation, world });
      return 0;
    });
  },
});

const dayOf = ({ day }: UsageOfDay): string => new Date(day).toISOString().slice(0, 10);
const coreHours = ({ coreMillis }: UsageOfDay): number => coreMillis / HOUR_MILLIS;
const gibibyteHours = ({ mebibyteSeconds }: UsageOfDay): number =>
  mebibyteSeconds / MEBIBYTE_SECONDS_PER_HOUR;

const PRINTING: Printing<UsageOfDay> = {
  columns: [
    { title: "DAY", value: dayOf },
    { title: "WHO", value: ({ subject }) => subject.replace(/^user\//, ""), shrinks: true },
    { title: "RUNS", value: ({ attempts }) => `${attempts}`, alignRight: true },
    { title: "FAILED", value: ({ failures }) => `${failures}`, alignRight: true },
    { title: "CORE HOURS", value: (one) => coreHours(one).toFixed(2), alignRight: true },
    { title: "GIB HOURS", value: (one) => gibibyteHours(one).toFixed(2), alignRight: true },
  ],
  data: (one) => ({
    day: dayOf(one),
    subject: one.subject,
    attempts: one.attempts,
    failures: one.failures,
    coreHours: coreHours(one),
    gibibyteHours: gibibyteHours(one),
  }),
  name: ({ subject }) => subject,
};
