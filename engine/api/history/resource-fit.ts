import type { JobHistory } from "../../../proto/gen/nl/v1/history.ts";
import { enforcedLimit } from "../../model/jobs/here.ts";
import type { Attempt, Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { SpecField } from "../../state/jobs/spec-wire-fields.ts";
import { median, percentile } from "./median.ts";

type Run = { readonly job: Job; readonly attempts: readonly Attempt[] };

const MIB = 1024 ** 2;
const HEADROOM = 1.25;
const CPU_STEP_MILLIS = 100;
/** Below this, the start of the sandbox dominates the CPU time. */
const CPU_RUN_MILLIS_MIN = 100;
/** A job that is throttled for this share of its time would use more than its limit. */
const THROTTLED_PERCENT_MIN = 10;

/** What the runs used, and the limits that would fit them. `runs` are newest first. */
export const resourceFit = (runs: readonly Run[]): Partial<JobHistory> => ({
  ...memoryFit(runs),
  ...cpuFit(runs),
});

/** Undefined if no attempt was measured. */
export function peakMemoryOf(attempts: readonly Attempt[]): number | undefined {
  const peak = attempts.reduce((most, { peakMemoryBytes }) => Math.max(most, peakMemoryBytes), 0);
  return peak === 0 ? undefined : peak;
}

function memoryFit(runs: readonly Run[]): Partial<JobHistory> {
  const peaks = runs.flatMap(({ attempts }) => peakMemoryOf(attempts) ?? []);
  const peak = percentile(peaks, 1);
  const needed = Math.max((peak ?? 0) * HEADROOM, 2 * limitThatKills(runs));
  return {
    usualMemoryBytes: median(peaks),
    peakMemoryBytes: peak,
    oomKills: runs.flatMap(({ attempts }) => attempts.filter(isOomKill)).length,
    reservedMemoryBytes: memoryLimitOf(runs[0]),
    suggestedMemoryBytes:
      needed === 0 || !hasLimit(runs[0], "memoryBytes") ? undefined : roundedMemory(needed),
  };
}

/** A killed run's peak is only a lower bound, until a later run completes with a higher limit. */
function limitThatKills(runs: readonly Run[]): number {
  let limit = 0;
  let completedLimit = 0;
  for (const run of runs) {
    const own = memoryLimitOf(run) ?? 0;
    if (run.job.state === "completed") completedLimit = Math.max(completedLimit, own);
    else if (run.job.reason === "oom-killed" && own >= completedLimit) limit = Math.max(limit, own);
  }
  return limit;
}

/** With `memory_max`, the limit is that of the last attempt. */
const memoryLimitOf = (run: Run | undefined): number | undefined =>
  run?.attempts.at(-1)?.memoryBytes ?? reserved(run, "memoryBytes");

/** For a job with `here` and no limit, a suggested flag would not lower a limit but impose one. */
function hasLimit(run: Run | undefined, limit: "memoryBytes" | "cpuMillis"): boolean {
  const spec = run && specOf(run.job.spec);
  return !!spec && Number.isFinite(enforcedLimit(spec, limit, spec.resources[limit]));
}

const isOomKill = ({ end }: Attempt): boolean => end === "oom-killed";

/** Rounds up to a quarter of the power of two below, and to at least 16 MiB. */
function roundedMemory(bytes: number): number {
  const step = Math.max(16 * MIB, 2 ** Math.floor(Math.log2(bytes)) / 4);
  return Math.ceil(bytes / step) * step;
}

function cpuFit(runs: readonly Run[]): Partial<JobHistory> {
  const limit = reserved(runs[0], "cpuMillis");
  const uses = runs.flatMap(cpuUseOf);
  const cores = uses.map(({ cpuMillis }) => cpuMillis);
  // Throttling under an earlier limit does not call for raising the current one.
  const throttledPercent = median(
    uses.flatMap((use) => (use.limit === limit ? (use.throttledPercent ?? []) : [])),
  );
  const high = percentile(cores, 0.9);
  const isThrottled = (throttledPercent ?? 0) >= THROTTLED_PERCENT_MIN;
  const needed =
    high === undefined || !hasLimit(runs[0], "cpuMillis")
      ? 0
      : Math.max(1, high * HEADROOM, isThrottled ? 2 * (limit ?? 0) : 0);
  return {
    usualCpuMillis: median(cores),
    throttledPercent,
    reservedCpuMillis: limit,
    suggestedCpuMillis: Math.ceil(needed / CPU_STEP_MILLIS) * CPU_STEP_MILLIS || undefined,
  };
}

function cpuUseOf(run: Run) {
  const last = run.attempts.at(-1);
  if (last === undefined || last.startedAt === null || last.finishedAt === null) return [];
  const { cpuTimeMillis, throttledMillis } = last;
  const millis = last.finishedAt - last.startedAt;
  if (cpuTimeMillis === null || millis < CPU_RUN_MILLIS_MIN) return [];
  return {
    limit: reserved(run, "cpuMillis"),
    cpuMillis: Math.round((1_000 * cpuTimeMillis) / millis),
    throttledPercent:
      throttledMillis === null ? null : Math.min(100, Math.round((100 * throttledMillis) / millis)),
  };
}

const reserved = (run: Run | undefined, field: SpecField): number | undefined =>
  run && run.job.spec.numberOf(field);
