import type { Job, JobUsage, Node } from "../../../client/client.ts";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import { fit, formatBytes } from "../format.ts";
import { type Line, plainLine, span } from "../line.ts";
import type { LiveUsage } from "../model.ts";
import { type Amounts, usageBar } from "./usage-bar.ts";

export type Resources = { readonly cpu: Amounts; readonly memory: Amounts };

const [LABEL_CELLS, BAR_CELLS] = [10, 16];
/** Less would be shown as 0.0s. */
const THROTTLED_MIN_MILLIS = 100;

/** Thousandths of a core as cores: 0.42, 1.5, 16. */
export const formatCores = (millis: number): string =>
  millis > 0 && millis < 5 ? "<0.01" : String(Number((millis / 1000).toFixed(2)));

/** Null if the cluster has not reported the node's usage. */
export function nodeResources({ id }: Node, usage: LiveUsage | null): Resources | null {
  const live = usage?.nodes.get(id);
  if (live === undefined) return null;
  return {
    cpu: { used: live.cpuUsedMillis, reserved: live.cpuReservedMillis, total: live.cpuMillis },
    memory: {
      used: live.memoryUsedBytes,
      reserved: live.memoryReservedBytes,
      total: live.memoryBytes,
    },
  };
}

/** `memory_max` may have raised a job's reservation above the spec's. */
export function reservationOf(
  { spec, attempts }: Job,
  live: Pick<JobUsage, "cpuReservedMillis" | "memoryReservedBytes"> | undefined,
): { readonly cpu: number; readonly memory: number } {
  return {
    cpu: live?.cpuReservedMillis ?? spec?.cpuMillis ?? 0,
    memory: live?.memoryReservedBytes ?? attempts.at(-1)?.memoryBytes ?? spec?.memoryBytes ?? 0,
  };
}

/** A job's total is its reservation. */
export function jobResources(job: Job, usage: LiveUsage | null): Resources {
  const live = job.state === "running" ? usage?.jobs.get(job.id) : undefined;
  const { cpu, memory } = reservationOf(job, live);
  return {
    cpu: { used: live?.cpuUsedMillis, reserved: cpu, total: cpu },
    memory: { used: live?.memoryUsedBytes, reserved: memory, total: memory },
  };
}

export function nodeUsageLines({ cpu, memory }: Resources): readonly Line[] {
  const line = (label: string, amounts: Amounts, format: (amount: number) => string): Line =>
    barLine(label, amounts, `${usedText(amounts, format)} of ${format(amounts.total)}`);
  return [line("cpu", cpu, formatCores), line("memory", memory, formatBytes)];
}

/** Bars while the job runs; otherwise its reservation, and what its last attempt used. */
export function jobUsageLines(job: Job, usage: LiveUsage | null): readonly Line[] {
  const { cpu, memory } = jobResources(job, usage);
  const totals = totalsText(job, usage);
  const last = totals === "" ? [] : [plainLine(` ${totals}`, "muted")];
  if (cpu.used === undefined && memory.used === undefined) {
    const reserved = `cpu ${formatCores(cpu.reserved)}, memory ${formatBytes(memory.reserved)}`;
    return [plainLine(` reserved: ${reserved}`, "muted"), ...last];
  }
  return [
    barLine("cpu", cpu, usedText(cpu, formatCores)),
    barLine("memory", memory, usedText(memory, formatBytes)),
    ...last,
  ];
}

/** Current use in one line; empty if it is unknown. */
export function jobUsageText(job: Job, usage: LiveUsage | null): string {
  const { cpu, memory } = jobResources(job, usage);
  if (cpu.used === undefined && memory.used === undefined) return "";
  return `cpu ${usedText(cpu, formatCores)}   memory ${usedText(memory, formatBytes)}`;
}

const barLine = (label: string, amounts: Amounts, text: string): Line => [
  span(` ${fit(label, LABEL_CELLS)}`, "muted"),
  ...usageBar(amounts, BAR_CELLS),
  span(` ${text}`),
];

const usedText = ({ used, reserved }: Amounts, format: (amount: number) => string): string =>
  `${used === undefined ? "use unknown" : `${format(used)} used`}, ${format(reserved)} reserved`;

function totalsText({ id, state, attempts }: Job, usage: LiveUsage | null): string {
  const measured = state === "running" ? usage?.jobs.get(id) : attempts.at(-1);
  if (measured === undefined) return "";
  const { peakMemoryBytes: peak, cpuTimeMillis: cpu, throttledMillis: throttled } = measured;
  return [
    `peak memory ${peak ? formatBytes(peak) : "unknown"}`,
    `CPU time ${cpu === undefined ? "unknown" : formatDuration(cpu)}`,
    ...(throttled !== undefined && throttled >= THROTTLED_MIN_MILLIS
      ? [`throttled ${formatDuration(throttled)}`]
      : []),
  ].join(", ");
}
