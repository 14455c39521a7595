import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { EARLIER_SUCCESS, SCHEDULED_RUN } from "../runs/scheduled-run.ts";
import type { Schedule } from "./schedule.ts";
import { scheduledSpecs } from "./start-run.ts";

/**
 * For each step with artifacts, the times of the last `count` successes in which it has completed.
 * `keep` retains them, so that runs which leave out a dump displace no dump. Apply must not call it.
 */
export function timesOfLastArtifacts(
  view: ClusterView,
  schedule: Schedule,
  count: number,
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
    const completed = jobs.filter(({ state }) => state === "completed");
    const names = new Set(completed.map(({ spec }) => specOf(spec).name));
    for (const [name, left] of [...wanted].filter(([step]) => names.has(step))) {
      times.add(time);
      if (left > 1) wanted.set(name, left - 1);
      else wanted.delete(name);
    }
  }
  return times;
}
