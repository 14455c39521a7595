import { ownerName } from "../../../api/access/as-owner.ts";
import { needsSuccess } from "../../../api/approvals/missing-approval.ts";
import type { Caller } from "../../../api/pipeline/caller.ts";
import type { WantedStep } from "../../../api/reruns/choose-steps.ts";
import type { Plan } from "../../../api/reruns/plan-rerun.ts";
import { type NlError, nlError } from "../../../model/error-code.ts";
import { currentCommand } from "../../../model/notes/run-changes.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { stepOf } from "../../../state/lineage/flow-outcome.ts";
import type { ScheduleOutline } from "../../../state/schedule-queries.ts";
import { changesOfFlow, hasPresentDefinition } from "../../state/runs/run-changes.ts";
import { scheduledSpecs } from "../../state/start-run.ts";

/** What keeps a rerun by a member of a schedule's team to the schedule's present definition. */

/** For a rerun that repeats a stored job. */
export function rejectEarlierJob(
  view: ClusterView,
  job: Job,
  schedule: ScheduleOutline,
): NlError | null {
  if (hasPresentDefinition(view, job)) return null;
  const found = stepOf(view, job);
  const step = { flowId: found?.flow.id ?? "", step: found?.step.name ?? "" };
  return needsCurrent(schedule, `use the present one: ${currentCommand(job.id, step)}`);
}

/** For a rerun that repeats the stored jobs of a flow. */
export function rejectEarlierSteps(
  view: ClusterView,
  plan: Plan,
  schedule: ScheduleOutline,
): NlError | null {
  const isPresent =
    (changesOfFlow(view, plan.earlier)?.changedSteps.length ?? 0) === 0 &&
    chosenSteps(plan).every(
      ({ earlier }) => earlier?.job && hasPresentDefinition(view, earlier.job),
    );
  return isPresent ? null : needsCurrent(schedule, "add --current to use the present one");
}

const needsCurrent = (schedule: ScheduleOutline, hint: string): NlError =>
  nlError(
    "forbidden",
    `the run has another definition or other parameters than schedule ${schedule.id}, so only ${ownerName(schedule)} can repeat it unchanged`,
    hint,
  );

/**
 * The steps that a partial rerun keeps may be older than the definition. They must be shared, and
 * must not stand in for an approval that the definition has gained since, however far upstream.
 */
export function rejectKeptSteps(caller: Caller, plan: Plan): NlError | null {
  const { earlier: flow, wanted, chosen } = plan;
  const schedule = caller.sharedBy?.(flow);
  if (schedule === undefined) {
    return nlError("forbidden", `flow ${flow.id} is not shared`, "backfill that time with --rerun");
  }
  const defined = new Map(scheduledSpecs(schedule.jobs).map(({ name, spec }) => [name, spec]));
  const required = new Set(chosen.keys());
  for (const name of required) {
    const after = defined.get(name)?.after ?? [];
    for (const { job } of after.filter(needsSuccess)) required.add(job);
  }
  const passed = new Set(wanted.filter(hasPassed).map(({ name }) => name));
  const gate = required
    .values()
    .find((name) => defined.get(name)?.approve && !chosen.has(name) && !passed.has(name));
  if (gate === undefined) return null;
  const message = `the rerun comes after ${gate}, which has not been approved in this run`;
  return nlError("forbidden", message, `request the approval with --from-step ${gate}`);
}

const hasPassed = ({ earlier }: WantedStep): boolean =>
  earlier?.job?.approval?.decision === "approved" || earlier?.wasNotNeeded === true;

const chosenSteps = ({ wanted, chosen }: Plan): readonly WantedStep[] =>
  wanted.filter(({ name }) => chosen.has(name));
