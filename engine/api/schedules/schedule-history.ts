import type { ScheduleFiring } from "../../../proto/gen/nl/v1/schedules.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { flowState } from "../../state/lineage/flow-outcome.ts";
import { ownRuns } from "../../state/lineage/latest-runs.ts";
import { blockedRun } from "../../state/schedules/blocked-runs.ts";
import { needsStatus } from "../../state/schedules/needs-status.ts";
import { runsAt } from "../../state/schedules/runs.ts";
import type { Firing, Schedule } from "../../state/schedules/schedule.ts";
import { UNSTARTED_RUN } from "../../state/schedules/unstarted-run.ts";
import { idleMillis, runTimes } from "../history/job-times.ts";

/** The latest `limit` scheduled times before `before`. */
export type HistoryPage = { readonly limit: number; readonly before: number };

/** One entry for each scheduled time, oldest first, with the newest run for that time. */
export function scheduleHistory(
  view: ClusterView,
  schedule: Schedule,
  { limit, before }: HistoryPage,
): ScheduleFiring[] {
  const firings = new Map<number, Firing>();
  for (const { schedule: name, createdIndex, firing } of view.records(UNSTARTED_RUN).values()) {
    if (name !== schedule.id || createdIndex !== schedule.createdIndex) continue;
    firings.set(firing.instant, firing);
  }
  for (const instant of [...schedule.waiting, ...(schedule.blocked ?? []).map(({ at }) => at)]) {
    firings.set(instant, { instant, outcome: "waiting", jobIds: [], detail: "earlier runs" });
  }
  for (const firing of schedule.history) firings.set(firing.instant, firing);
  const { byTime } = view.scheduledJobs(schedule);
  const unstarted = [...firings.keys()].filter((at) => !byTime.has(at as UnixMillis));
  const times = Float64Array.from([...unstarted, ...byTime.keys()])
    .filter((at) => at < before)
    .sort()
    .slice(-limit);
  return Array.from(times, (at) =>
    firingMessage(view, schedule, firings.get(at) ?? startedAt(at as UnixMillis)),
  );
}

const startedAt = (instant: UnixMillis): Firing => ({
  instant,
  outcome: "started",
  jobIds: [],
  detail: "",
});

/** A rerun or a backfill replaces the original result of a scheduled time. */
export function firingMessage(
  view: ClusterView,
  schedule: Schedule,
  firing: Firing,
): ScheduleFiring {
  const { instant, outcome, jobIds } = firing;
  const blocked = blockedRun(schedule, instant);
  const detail = (blocked && needsStatus(view, schedule, blocked).detail) || firing.detail;
  const run = runsAt(view, schedule, instant).at(-1);
  const isOriginal = run === undefined || (run.state === "expired" && jobIds.length > 0);
  const ids = isOriginal ? jobIds : run.jobs.map(({ id }) => id);
  const jobs = ids.map((id) => ({
    id,
    state: latestState(view, id),
  }));
  const stored = ids.flatMap((id) => view.jobs.get(id) ?? []);
  const newestFirst = stored.toSorted((a, b) => b.submittedIndex - a.submittedIndex);
  const facts = {
    instant,
    jobs,
    cause: run?.cause,
    // The jobs of earlier versions are not linked to a run.
    flowId: run?.flowId ?? newestFirst.find(({ links }) => links?.flow)?.links?.flow,
    ...(stored.length === ids.length && { ...runTimes(stored), idleMillis: idleMillis(stored) }),
  };
  // The states of the jobs do not show it: a flow completes in spite of skipped steps.
  const flow = flowById(view, facts.flowId ?? "");
  const state = flow === undefined ? "" : flowState(view, flow);
  if (isOriginal) return { ...facts, outcome, detail, flowState: state };
  // A step that was rerun by itself is in no flow.
  const hasOwnState = state === "" && ids.length > 1 && run.state !== "expired";
  return { ...facts, outcome: "started", detail: "", flowState: hasOwnState ? run.state : state };
}

/** The rerun of some elements stands for its whole array. */
function latestState(view: ClusterView, id: JobId): string {
  const job = view.jobs.get(id);
  return job === undefined ? (view.expired(id)?.state ?? "") : ownRuns(view, job).state;
}
