import type { GetTimelineResponse } from "../../../client/client.ts";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import { localTime } from "../../../lib/time/local-time.ts";
import { fit, fitRight, formatBytes } from "../format.ts";
import { bold, EMPTY_LINE, type Line, span } from "../line.ts";
import { formatCores } from "../usage/usage-lines.ts";

const formatJobs = (count: number): string => `${Math.ceil(10 * count) / 10}`;

const MEASURES = [
  { of: "running", label: "jobs running", format: formatJobs },
  { of: "waiting", label: "jobs waiting", format: formatJobs },
  { of: "cpuMillis", label: "cores reserved", format: formatCores },
  { of: "memoryBytes", label: "memory reserved", format: formatBytes },
];

/** Empty for a flow, and if the server is too old to report peaks. */
export function peakLines({ peaks }: GetTimelineResponse, timezone: string): Line[] {
  if (peaks === undefined || peaks.highest.length === 0) return [];
  const rows = MEASURES.flatMap(({ of, label, format }): Line[] => {
    const peak = peaks.highest.find((one) => one.of === of);
    if (peak === undefined) return [];
    const time = localTime(peak.at, timezone).slice(0, 16).replace("T", " ");
    return [
      [span(`  ${fit(label, 16)}${fitRight(format(peak.value), 10)}  `), span(time, "muted")],
    ];
  });
  const interval = span(`, averaged over ${formatDuration(peaks.intervalMillis)}`);
  return [EMPTY_LINE, [bold("Peaks"), interval], ...rows];
}
