import type { ClusterView } from "../../../state/cluster-state.ts";
import type { Flow } from "../../../state/flows/flow.ts";
import { numberIn } from "../../../state/jobs/spec-wire-fields.ts";
import type { StepOutcome } from "../../../state/lineage/flow-outcome.ts";
import { SCHEDULE } from "../schedule.ts";
import { isEmptyPoll, partialInput } from "./flow-work.ts";

export const mayExitEmpty = (spec: Uint8Array | undefined): boolean =>
  spec !== undefined && numberIn(spec, "emptyOnExit") > 0;

/** The steps with `empty_on_exit`. */
export function pollsOf(
  view: ClusterView,
  flow: Flow,
  steps: readonly StepOutcome[],
): readonly StepOutcome[] {
  const defined = view.records(SCHEDULE).get(flow.schedule)?.jobs;
  return steps.filter(({ name, settled }) =>
    mayExitEmpty(settled.job?.spec.bytes ?? defined?.find((job) => job.name === name)?.spec),
  );
}

/** Whether its polls found nothing, or only a part of what one step needs. */
export function isEmptyFlow(view: ClusterView, flow: Flow, steps: readonly StepOutcome[]): boolean {
  if (!steps.some(isEmptyPoll)) return false;
  const polls = pollsOf(view, flow, steps);
  if (!polls.some(({ status }) => status === "completed" || status === "failed")) return true;
  return partialInput(steps, polls) !== undefined;
}
