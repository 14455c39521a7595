import { formatBytes } from "../../lib/text/format-bytes.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { CARRIED_BYTES_MAX } from "../../model/jobs/carried-result.ts";
import { LIMITS } from "../../model/limits.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { budgetText } from "../../state/memory/budget-text.ts";
import { BUDGET_SHARES, memoryBudget } from "../../state/memory/memory-budget.ts";
import { jobCost, RECORD_COSTS, RUN_RECORD_BYTES } from "../../state/store/record-costs.ts";
import { timesPerYear } from "../calendar/times-per-year.ts";
import type { PutSchedule } from "../state/put-schedule.ts";
import { LAST_RUNS } from "../state/retention/last-runs.ts";
import { carries } from "../state/runs/carry.ts";
import { SCHEDULE, type ScheduleSpec } from "../state/schedule.ts";
import { scheduledSpecs } from "../state/start-run.ts";

/** Some jobs, and their memory. */
type Amount = { readonly count: number; readonly bytes: number };

/** The changes that have been accepted, but may not be in the state yet. */
type Proposed = ReadonlySet<PutSchedule>;

const NOTHING: Amount = { count: 0, bytes: 0 };
const YEAR_MILLIS = 365 * 86_400_000;
/** Each run record can keep a cursor, whose size is not known in advance. */
const CURSORS_BYTES = LIMITS.runRecords * (CARRIED_BYTES_MAX + RECORD_COSTS.record);

const runs = new WeakMap<ScheduleSpec["jobs"], Amount>();
const amounts = new WeakMap<ScheduleSpec, Amount>();

/** Rejects a schedule whose runs could not be kept. An edit that keeps no more than before always passes. */
export const rejectKeep = (
  view: ClusterView,
  put: PutSchedule,
  proposed: Proposed = new Set(),
): NlError | null => rejectCount(view, put) ?? rejectMemory(view, put, proposed);

function rejectCount(view: ClusterView, { name, order }: PutSchedule): NlError | null {
  const { keepRuns, jobs } = order;
  if (keepRuns === undefined || keepRuns === view.records(SCHEDULE).get(name)?.keepRuns)
    return null;
  const limit = LIMITS.finishedJobs;
  const count = keepRuns * jobs.length;
  if (count <= limit) return null;
  return nlError(
    "invalid_spec",
    `keep: the runs of ${name} would have ${count} jobs, but the cluster's limit is ${limit}`,
    "keep fewer runs",
  );
}

function rejectMemory(
  view: ClusterView,
  { name, order }: PutSchedule,
  proposed: Proposed,
): NlError | null {
  const schedules = view.records(SCHEDULE);
  const [budget, before, own] = [memoryBudget(view), schedules.get(name), keptBy(order)];
  if (budget === null || (before && own.bytes <= keptBy(before).bytes)) return null;
  const all = keptByName(view, proposed).set(name, own).values().reduce(sum);
  const added = new Set([name]);
  for (const other of proposed) added.add(other.name);
  const count = schedules.size + added.difference(schedules).size;
  const recordBytes = count * LIMITS.runRecords * RUN_RECORD_BYTES;
  // No more finished jobs are ever stored.
  const bytes = recordBytes + all.bytes * Math.min(1, LIMITS.finishedJobs / all.count);
  if (bytes <= BUDGET_SHARES.schedules * budget.bytes) return null;
  const cursors = [order, ...schedules.values()].some(carries)
    ? `; each schedule with carry needs ${formatBytes(CURSORS_BYTES)} for its cursors`
    : "";
  return nlError(
    "invalid_spec",
    `with ${name}, the histories and kept runs of all schedules would need ${formatBytes(bytes)}, ` +
      `but may use only ${100 * BUDGET_SHARES.schedules}% of the ${budgetText(budget)}${cursors}`,
    `lower keep, shrink or remove schedules, or give ${budget.nodeId} more memory (nl help limits)`,
  );
}

/** A proposal can still fail, so the larger of the stored and the proposed amount counts. */
function keptByName(view: ClusterView, proposed: Proposed): Map<string, Amount> {
  const kept = new Map<string, Amount>();
  for (const one of view.records(SCHEDULE).values()) kept.set(one.id, keptBy(one));
  for (const { name, order } of proposed) {
    const amount = keptBy(order);
    if (amount.bytes > (kept.get(name)?.bytes ?? 0)) kept.set(name, amount);
  }
  return kept;
}

const keptBy = (schedule: ScheduleSpec): Amount => amounts.getOrInsertComputed(schedule, mostKept);

/**
 * With the definition, and the run that has not finished. The frequency of the runs that a trigger
 * starts is unknown, so a period counts only the last of them.
 */
function mostKept({ keepRuns, keepMillis, when, jobs }: ScheduleSpec): Amount {
  const inPeriod = keepMillis ? (timesPerYear(when) * keepMillis) / YEAR_MILLIS : 0;
  const times = 1 + (keepRuns ?? Math.max(inPeriod, LAST_RUNS));
  const { count, bytes } = runs.getOrInsertComputed(jobs, oneRun);
  const definitionBytes = jobs.reduce((total, { spec }) => total + spec.length, 0);
  const cursorBytes = carries({ jobs }) ? CURSORS_BYTES : 0;
  return { count: times * count, bytes: times * bytes + definitionBytes + cursorBytes };
}

/** The runs of a single job share its spec. The steps of a flow name each other's ids. */
const oneRun = (jobs: ScheduleSpec["jobs"]): Amount =>
  scheduledSpecs(jobs)
    .map(({ spec }, i) => {
      const count = 1 + (spec.array?.count ?? 0);
      const stepBytes = jobs.length > 1 ? RECORD_COSTS.step + (jobs[i]?.spec.length ?? 0) : 0;
      return { count, bytes: count * (jobCost(0) + RECORD_COSTS.scheduled) + stepBytes };
    })
    .reduce(sum, NOTHING);

const sum = (a: Amount, b: Amount): Amount => ({
  count: a.count + b.count,
  bytes: a.bytes + b.bytes,
});
