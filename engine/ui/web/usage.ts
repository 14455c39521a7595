import { createContext } from "react";
import type { Job } from "../../client/client.ts";
import type { LiveUsageRecord } from "../../records/live-usage-record.ts";
import { formatBytes } from "../view/format.ts";
import { formatCores, reservationOf } from "../view/usage/usage-lines.ts";
import { every, useRequest } from "./use-request.ts";

const POLL_MILLIS = 2_000;
const UNKNOWN = "–";

/** Live usage, which the event stream does not carry. Null while it is unknown. */
export const Usage = createContext<LiveUsageRecord | null>(null);

export function useLiveUsage(isWanted: boolean, now: number): LiveUsageRecord | null {
  const path = isWanted ? "/v1/usage/live" : null;
  const { value, problem } = useRequest<LiveUsageRecord>(path, every(POLL_MILLIS, now));
  return problem === null ? value : null;
}

export const coresText = (millis: number | null): string =>
  millis === null ? UNKNOWN : formatCores(millis);

export const bytesText = (bytes: number | null): string =>
  bytes === null ? UNKNOWN : formatBytes(bytes);

/** `used / reserved`: current while the job runs; afterwards its average CPU and peak memory. */
export function usageTexts(
  job: Job,
  usage: LiveUsageRecord | null,
): { readonly cpu: string; readonly memory: string } {
  const live =
    job.state === "running" ? usage?.jobs.find(({ jobId }) => jobId === job.id) : undefined;
  const used = job.finishedAt > 0 ? job.used : undefined;
  const cpu = live?.cpuUsedMillis ?? averageCpu(job, used?.cpuTimeMillis);
  const memory = live?.memoryUsedBytes ?? (used?.peakMemoryBytes || null);
  const reserved = reservationOf(job, live);
  return {
    cpu: `${coresText(cpu)} / ${coresText(reserved.cpu || null)}`,
    memory: `${bytesText(memory)} / ${bytesText(reserved.memory || null)}`,
  };
}

function averageCpu(job: Job, cpuTimeMillis: number | undefined): number | null {
  const { startedAt, finishedAt } = job.attempts.at(-1) ?? job;
  if (cpuTimeMillis === undefined || startedAt === 0 || finishedAt <= startedAt) return null;
  return (cpuTimeMillis / (finishedAt - startedAt)) * 1000;
}
