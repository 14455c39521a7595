import type { Job, JobUsage } from "../../../engine/client/client.ts";
import { formatDuration } from "../../../engine/lib/time/format-duration.ts";
import type { Printing } from "../../print/print.ts";
import { bytesText, coresText, UNKNOWN } from "../../print/usage-text.ts";

export type UsageLookup = (job: Job) => JobUsage | undefined;

type Used = Omit<JobUsage, `${string}Id` | `${string}Reserved${string}`>;

/** Used next to reserved: current values for a running job, averages and peaks for a finished one. */
export function usageColumns(liveOf: UsageLookup): Printing<Job>["columns"] {
  const column = (
    title: string,
    text: (used: Used) => string,
    reserved?: (job: Job) => string,
  ) => ({
    title,
    isWide: true,
    alignRight: true,
    value: (job: Job): string => {
      const used = hasRun(job) ? text(liveOf(job) ?? usedInAll(job)) : "-";
      return reserved === undefined ? used : `${used} / ${reserved(job)}`;
    },
  });
  return [
    column(
      "CPU",
      (used) => coresText(used.cpuUsedMillis),
      ({ spec }) => coresText(spec?.cpuMillis),
    ),
    column(
      "MEMORY",
      (used) => bytesText(used.memoryUsedBytes),
      ({ spec }) => bytesText(spec?.memoryBytes),
    ),
    column("CPU TIME", (used) => timeText(used.cpuTimeMillis)),
    column("THROTTLED", (used) => timeText(used.throttledMillis)),
  ];
}

/** An array has no process of its own. */
const hasRun = ({ startedAt, elements }: Job): boolean => startedAt > 0 && elements === undefined;

function usedInAll({ used = {}, startedAt, finishedAt }: Job): Used {
  const { cpuTimeMillis, peakMemoryBytes } = used;
  const millis = finishedAt - startedAt;
  const isKnown = cpuTimeMillis !== undefined && millis > 0;
  const cpuUsedMillis = isKnown ? (cpuTimeMillis / millis) * 1000 : undefined;
  return { ...used, cpuUsedMillis, memoryUsedBytes: peakMemoryBytes };
}

const timeText = (millis: number | undefined): string =>
  millis === undefined ? UNKNOWN : formatDuration(millis);
