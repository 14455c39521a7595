import type { FlowInfo, QueuedJob, Schedule, ScheduleRun } from "../../../client/client.ts";
import {
  EVERYTHING,
  type Filterable,
  type JobFilter,
  matches,
} from "../../../model/jobs/job-filter.ts";
import { jobMatches } from "../job-order.ts";
import { type Line, plainLine } from "../line.ts";
import type { Model } from "../model.ts";
import { type PeerRow, peerRole } from "../peer-rows.ts";
import { runDate } from "../runs/run-text.ts";
import { lastRun, runState } from "../schedule-text.ts";

const BLANK: Filterable = { id: "", name: "", state: "", nodeId: "", principal: "", labels: {} };

export const NO_MATCH: Line = plainLine("   Nothing matches the filter; esc clears it", "muted");

/** A row does not match a term for a field that it lacks. */
export const rowMatches = (filter: JobFilter, row: Partial<Filterable>): boolean =>
  filter === EVERYTHING || matches(filter, { ...BLANK, ...row });

/** A node is named by its ID, role, status and labels, which include its host name. */
export function nodeMatches(filter: JobFilter, row: PeerRow): boolean {
  const { id, status, node } = row;
  const labels = node?.labels ?? {};
  const name = [id, peerRole(row).word, status, ...Object.values(labels)].join(" ");
  return rowMatches(filter, { id, name, nodeId: id, labels });
}

export const flowMatches = (
  filter: JobFilter,
  { id, name, schedule, state, principal }: FlowInfo,
): boolean => rowMatches(filter, { id, name, origin: schedule, state, principal });

/** The state of a schedule is that of its last run. */
export function scheduleMatches(
  filter: JobFilter,
  { definition, principal, history }: Schedule,
): boolean {
  const last = lastRun(history);
  return rowMatches(filter, {
    name: definition?.name ?? "",
    principal,
    state: last ? runState(last) : "",
  });
}

/** A run is named by its date, cause and outcome. */
export function runMatches(filter: JobFilter, run: ScheduleRun, timezone: string): boolean {
  if (filter === EVERYTHING) return true;
  const { scheduledAt, cause = "", outcome, state, flowId, steps } = run;
  const name = `${runDate(scheduledAt, run.timezone ?? timezone)} ${cause} ${state || outcome}${run.isRepaired ? " repaired" : ""}`;
  return rowMatches(filter, { id: flowId || (steps[0]?.jobId ?? ""), name, state });
}

/** The model has the labels and origin of every pending job but an array element. */
export function queuedMatches(
  filter: JobFilter,
  { id, name, principal }: QueuedJob,
  model: Model,
): boolean {
  const job = model.jobs.get(id);
  return job
    ? jobMatches(job, filter)
    : rowMatches(filter, { id, name, principal, state: "pending" });
}
