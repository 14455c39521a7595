import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { EARLIER_SUCCESS, SCHEDULED_RUN } from "../runs/scheduled-run.ts";
import { type ArtifactGaps, artifactGaps, isDisplaced } from "./artifact-gaps.ts";
import type { Schedule } from "./schedule.ts";
import { scheduledSpecs } from "./start-run.ts";

/**
 * The times of the successes that `keep` retains for the artifacts of a step. Such a success stays
 * until the step has completed in `count` newer ones, with artifacts that are at least as complete.
 * Apply must not call it.
 *
 * For example, with `keep: 1`, a step writes its dump on Monday, exits with 0 but writes none on
 * Tuesday, and is left out on Wednesday. All three stay, until it writes the next dump.
 */
export function timesOfLastArtifacts(
  view: ClusterView,
  schedule: Schedule,
  count: number,
): ReadonlySet<UnixMillis> {
  const steps = scheduledSpecs(schedule.jobs).filter(({ spec }) => spec.artifacts.length > 0);
  const keptByStep = new Map(steps.map(({ spec }): [string, ArtifactGaps[]] => [spec.name, []]));
  const tryKeep = (step: string, jobs: readonly Job[]): boolean => {
    const kept = keptByStep.get(step);
    if (kept === undefined) return false;
    const gaps = artifactGaps(view, jobs);
    if (gaps === undefined || isDisplaced(gaps, kept, count)) return false;
    kept.push(gaps);
    if (isDisplaced(new Map(), kept, count)) keptByStep.delete(step);
    return true;
  };
  const times = new Set<UnixMillis>();
  for (const { at, jobs } of successes(view, schedule)) {
    if (count === 0 || keptByStep.size === 0) break;
    for (const [step, own] of Map.groupBy(jobs, ({ spec }) => specOf(spec).name)) {
      if (tryKeep(step, own)) times.add(at);
    }
  }
  return times;
}

type Success = { readonly at: UnixMillis; readonly jobs: readonly Job[] };

/** The successes that may have files, newest first, with their completed jobs. */
function* successes(view: ClusterView, schedule: Schedule): Generator<Success> {
  const { byTime, withFiles } = view.scheduledJobs(schedule);
  const indexes = [
    view.index(SCHEDULED_RUN).of(schedule),
    view.index(EARLIER_SUCCESS).of(schedule),
  ];
  const isSuccess = (at: UnixMillis): boolean =>
    indexes.some(({ succeeded }) => succeeded.before(at + 1) === at);
  for (let at = withFiles.before(Infinity); at; at = withFiles.before(at)) {
    if (!isSuccess(at)) continue;
    const jobs = [...(byTime.get(at) ?? [])].flatMap((id) => view.jobs.get(id) ?? []);
    yield { at, jobs: jobs.filter(({ state }) => state === "completed") };
  }
}
