import type { NodeUsage } from "../../engine/client/client.ts";
import { nodeUsageRecord } from "../../engine/records/live-usage-record.ts";
import { usageRecord } from "../../engine/records/usage-record.ts";
import { switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { timeArg, timeFlag } from "../cli/input/time-flags.ts";
import { orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { withClient } from "../connection/with-client.ts";
import { numeric, type Printing, printRows } from "../print/print.ts";
import { bytesText, coresText, UNKNOWN } from "../print/usage-text.ts";

export const usage = command({
  name: "usage",
  summary: "Show reserved and used resources by day and user, label or node",
  operation: "Shares.ListUsage",
  examples: ["nl usage", "nl usage --since 7d --labels", "nl usage --nodes", "nl usage -o json"],
  args: {
    since: timeArg("Start from the day of this time"),
    labels: switchFlag("Group by label instead of by user"),
    nodes: switchFlag("Show what each node has reserved and uses now"),
  },
  run: (args, world) => {
    const since = timeFlag("since", args.since, world);
    const byLabel = args.labels === true;
    const byNode = args.nodes === true;
    if (byNode && (byLabel || args.since !== undefined)) {
      throw new UsageError(
        "--nodes cannot be used with --since or --labels",
        "it shows current use",
      );
    }
    return withClient({ args, world }, async (client) => {
      if (byNode) {
        printRows(orFail(await client.getLiveUsage()).nodes, NODES, { args, world });
        return;
      }
      const { days } = orFail(await client.listUsage({ since, byLabel }));
      printRows(days.map(usageRecord), DAYS, { args, world });
    });
  },
});

type Day = ReturnType<typeof usageRecord>;

/** A sum that leaves out some attempts is a lower bound. */
function usedText(hours: number | null, measuredAttempts: number, { attempts }: Day): string {
  if (hours === null) return UNKNOWN;
  return `${measuredAttempts < attempts ? "≥" : ""}${hours.toFixed(2)}`;
}

const DAYS: Printing<Day> = {
  columns: [
    { title: "DAY", value: ({ day }) => day },
    { title: "WHO", value: ({ subject }) => subject.replace(/^user\//, ""), shrinks: true },
    numeric("RUNS", ({ attempts }) => `${attempts}`),
    numeric("FAILED", ({ failures }) => `${failures}`),
    numeric("CORE HOURS", ({ coreHours }) => coreHours.toFixed(2)),
    numeric("USED", (one) => usedText(one.usedCoreHours, one.cpuMeasuredAttempts, one)),
    numeric("GIB HOURS", ({ gibibyteHours }) => gibibyteHours.toFixed(2)),
    numeric("AT PEAK", (one) => usedText(one.peakGibibyteHours, one.memoryMeasuredAttempts, one)),
  ],
  name: ({ subject }) => subject,
};

const NODES: Printing<NodeUsage> = {
  columns: [
    { title: "NODE", value: ({ nodeId }) => nodeId },
    numeric("CORES", ({ cpuMillis }) => coresText(cpuMillis)),
    numeric("RESERVED", ({ cpuReservedMillis }) => coresText(cpuReservedMillis)),
    numeric("USED", ({ cpuUsedMillis }) => coresText(cpuUsedMillis)),
    numeric("MEMORY", ({ memoryBytes }) => bytesText(memoryBytes)),
    numeric("RESERVED", ({ memoryReservedBytes }) => bytesText(memoryReservedBytes)),
    numeric("USED", ({ memoryUsedBytes }) => bytesText(memoryUsedBytes)),
  ],
  data: nodeUsageRecord,
  name: ({ nodeId }) => nodeId,
};
