import type { UnixMillis } from "../../model/ids.ts";
import { type HereNoteKind, namesInNote } from "../../model/notes/here-notes.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { runAt } from "../runs/read-runs.ts";
import { tasksOf } from "../runs/run-attempts.ts";
import { EARLIER_SUCCESS, SCHEDULED_RUN, type ScheduledRun } from "../runs/scheduled-run.ts";
import type { Schedule } from "./schedule.ts";
import { scheduledSpecs } from "./start-run.ts";

const MISSING: readonly HereNoteKind[] = ["unmatched", "unwritten"];

/**
 * For each step with artifacts, the times of the last `count` successes in which it has completed, and
 * of the last `count` in which every pattern had a file. Apply must not call it.
 *
 * `keep` retains both, because a pattern can be optional. For example, with `keep: 1`, a step writes its
 * dump on Monday, exits with 0 but writes none on Tuesday, and is left out on Wednesday. All three stay.
 */
export function timesOfLastArtifacts(
  view: ClusterView,
  schedule: Schedule,
  count: number,
): ReadonlySet<UnixMillis> {
  const hasAllFiles = (job: Job, at: UnixMillis): boolean =>
    !lacksFiles(view, job, runAt(view, schedule, at));
  return new Set(
    [() => true, hasAllFiles].flatMap((accepts) => [
      ...lastTimes(view, schedule, { count, accepts }),
    ]),
  );
}

/** An array can have 100,000 elements, so they are read only if the run has a remark on it. */
function lacksFiles(view: ClusterView, job: Job, run: ScheduledRun | undefined): boolean {
  const { name, array } = specOf(job.spec);
  if (array !== null && !run?.remarks?.some(({ step }) => step === name)) return false;
  return tasksOf(view, job)
    .filter(({ state }) => state === "completed")
    .every((task) => MISSING.some((kind) => namesInNote(task.run?.detail ?? "", kind)));
}

type Selection = {
  readonly count: number;
  readonly accepts: (job: Job, at: UnixMillis) => boolean;
};

function lastTimes(
  view: ClusterView,
  schedule: Schedule,
  { count, accepts }: Selection,
): ReadonlySet<UnixMillis> {
  const { byTime, withFiles } = view.scheduledJobs(schedule);
  const indexes = [
    view.index(SCHEDULED_RUN).of(schedule),
    view.index(EARLIER_SUCCESS).of(schedule),
  ];
  const steps = scheduledSpecs(schedule.jobs).filter(({ spec }) => spec.artifacts.length > 0);
  const wanted = new Map(count > 0 ? steps.map(({ spec }) => [spec.name, count]) : []);
  const times = new Set<UnixMillis>();
  for (let at = withFiles.before(Infinity); at && wanted.size > 0; at = withFiles.before(at)) {
    const time = at;
    if (!indexes.some(({ succeeded }) => succeeded.before(time + 1) === time)) continue;
    const jobs = [...(byTime.get(time) ?? [])].flatMap((id) => view.jobs.get(id) ?? []);
    const completed = jobs.filter((job) => job.state === "completed" && accepts(job, time));
    const names = new Set(completed.map(({ spec }) => specOf(spec).name));
    for (const [name, left] of [...wanted].filter(([step]) => names.has(step))) {
      times.add(time);
      if (left > 1) wanted.set(name, left - 1);
      else wanted.delete(name);
    }
  }
  return times;
}
