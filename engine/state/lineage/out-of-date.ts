import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../jobs/spec-of.ts";
import { memberOf } from "./find-lineage.ts";
import type { Lineage, Member } from "./lineage.ts";
import { isRecomputation, type Run } from "./run.ts";

/** The finished runs whose work a dependent job would receive now. */
export function newWork(
  lineage: Lineage,
  isSettled: (run: Member) => boolean,
  upTo?: Member,
): readonly Member[] {
  if (!lineage.hasWork) return [];
  const latest = lineage.latest(isSettled, upTo);
  const isOnly = latest.full === lineage.first;
  const usable = isOnly ? latest : lineage.usable(lineage.first, isSettled, upTo);
  const runs =
    usable?.full === latest.full ? latest.runs : [...(usable?.runs ?? []), ...latest.runs];
  return (runs as readonly Member[]).filter((run) => hasCompletedWork(run) && !mayRecompute(run));
}

const hasCompletedWork = ({ state, isPartial, elements }: Run): boolean =>
  state === "completed" || (isPartial && (elements?.completed ?? 0) > 0);

/** Below `LINEAGE_LEVEL`, the rerun of a completed job looks the same as a recomputation. */
const mayRecompute = (run: Member): boolean =>
  run.cause === undefined
    ? run.flow === "" && run.earlier?.state === "completed"
    : isRecomputation(run);

/** Whether one of the runs of a job has not followed all of the work of a dependency. */
export const hasMissed = (runs: readonly Run[], work: readonly Run[]): boolean =>
  runs.some((run) => work.some((done) => isNewer(done, run)));

/**
 * Without a record, a job followed what was submitted before it. It always awaits such a job of a
 * flow, which finishes later only if a restore computes its files again.
 */
function isNewer(done: Run, { order, followedIndex }: Run): boolean {
  if (followedIndex === undefined || (done.flow !== "" && done.order < order)) {
    return done.order > order;
  }
  return done.endedIndex > followedIndex;
}

/** For a job outside a flow: a dependency, direct or not, that has newer work than was followed. */
export function newerDependency(view: ClusterView, job: Job): Job | undefined {
  const jobs = new Set([job]);
  // A set's iterator also visits what is added meanwhile.
  for (const one of jobs) {
    const run = memberOf(view, one.id);
    for (const { job: id } of specOf(one.spec).after) {
      const { lineage } = memberOf(view, id, job);
      const latest = lineage.latest(isJobFinished).job;
      if (latest === undefined || !mayAccess(job, latest)) continue;
      if (hasMissed([run], newWork(lineage, isJobFinished))) return latest;
      jobs.add(latest);
    }
  }
  return undefined;
}
