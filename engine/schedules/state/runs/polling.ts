import { isCrontabLine } from "../../../model/jobs/spec-kinds.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { decodeSpec } from "../../../state/jobs/spec-codec.ts";
import { numberIn, wireFields } from "../../../state/jobs/spec-wire-fields.ts";
import type { Schedule } from "../schedule.ts";
import { mayExitEmpty } from "./empty-flow.ts";
import { hasEmptyRuns, notEmptyRunsBefore } from "./read-runs.ts";
import { outcomeOf } from "./run-outcome.ts";
import { countsForNeeds } from "./run-state.ts";
import { SCHEDULED_RUN, type ScheduledRun } from "./scheduled-run.ts";

/** Whether a schedule's runs can be empty, by their own steps or by those that they need. */
export const isPolling = (view: ClusterView, schedule: Schedule): boolean =>
  (hasEmptyRuns(view, schedule) || schedule.jobs.some(({ spec }) => mayExitEmpty(spec))) &&
  !runsCrontabLine(schedule);

const runsCrontabLine = ({ jobs }: Schedule): boolean =>
  jobs.some(({ spec }) =>
    isCrontabLine({
      emptyOnExit: numberIn(spec, "emptyOnExit"),
      entrypoint: wireFields(spec, "entrypoint"),
    }),
  );

/**
 * The times before `before` that stand for work, newest first. A poll that did not start stands for
 * none, because the next one finds the same work.
 */
export function runsWithWork(
  view: ClusterView,
  schedule: Schedule,
  before: number,
): IteratorObject<ScheduledRun> {
  const polls = isPolling(view, schedule);
  return notEmptyRunsBefore(view, schedule, before).filter(
    (run) =>
      countsForNeeds(run) &&
      !run.isExcepted &&
      !(polls && (run.state === "skipped" || run.state === "missed")),
  );
}

export const hasFailed = (run: ScheduledRun): boolean =>
  run.state !== "running" && outcomeOf(run) === "failed";

/** The time of the latest regular run before `before` that completed, even with nothing to do; or 0. */
export const lastPolledAt = (view: ClusterView, schedule: Schedule, before = Infinity): number =>
  view.index(SCHEDULED_RUN).of(schedule).polled.before(before) ?? 0;

/** Whether the step that failed needs a poll, which may have taken its work from the source. */
export function hasFailedWithWork({ jobs }: Schedule, { failedStep }: ScheduledRun): boolean {
  const specs = new Map(jobs.map(({ name, spec }) => [name, spec]));
  const needsOf = (name: string): readonly string[] => {
    const bytes = specs.get(name);
    const spec = bytes && decodeSpec(bytes);
    const after = spec?.ok ? spec.value.after : [];
    return after.filter(({ when }) => when !== "any" && when !== "failure").map(({ job }) => job);
  };
  const upstream = new Set(needsOf(failedStep ?? ""));
  for (const name of upstream) for (const next of needsOf(name)) upstream.add(next);
  return upstream.values().some((name) => mayExitEmpty(specs.get(name)));
}
