import type { ClusterView } from "../cluster-state.ts";
import type { Flow } from "../flows/flow.ts";
import { numberIn } from "../jobs/spec-codec.ts";
import { SPEC_FIELD } from "../jobs/spec-wire-fields.ts";
import type { StepOutcome } from "../lineage/flow-outcome.ts";
import { SCHEDULE } from "../schedules/schedule.ts";

export const mayExitEmpty = (spec: Uint8Array | undefined): boolean =>
  spec !== undefined && numberIn(spec, SPEC_FIELD.emptyOnExit) > 0;

/** Whether a step has exited with its `empty_on_exit`, and all others with that field were skipped. */
export function isEmptyFlow(view: ClusterView, flow: Flow, steps: readonly StepOutcome[]): boolean {
  const defined = view.records(SCHEDULE).get(flow.schedule)?.jobs;
  const hasFoundWork = ({ name, status, settled }: StepOutcome): boolean =>
    (status === "completed" || status === "failed") &&
    mayExitEmpty(settled.job?.spec.bytes ?? defined?.find((job) => job.name === name)?.spec);
  return steps.some(({ settled }) => settled.full.isEmpty) && !steps.some(hasFoundWork);
}
