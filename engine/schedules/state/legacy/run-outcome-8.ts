import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { type Flow, flowById } from "../../../state/flows/flow.ts";
import type { FlowState } from "../../../state/flows/flow-state.ts";
import { isJobFinished } from "../../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { lineageOf } from "../../../state/lineage/find-lineage.ts";
import { lastFlow } from "../../../state/lineage/flow-chain.ts";
import { flowOutcome } from "../../../state/lineage/flow-outcome.ts";
import { laterLineages } from "../../../state/lineage/latest-runs.ts";
import type { Lineage } from "../../../state/lineage/lineage.ts";

export type RunOutcome = {
  /** `expired`: no stored job failed, but the flow's record and some jobs have been deleted. */
  readonly state: FlowState | "expired";
  /** Its newest flow; undefined for the run of a single job. */
  readonly flowId: string | undefined;
  /** The stored job that stands for each step. */
  readonly jobs: readonly Job[];
};

/** The outcome of a schedule's run, from its stored jobs. A full rerun of its flow replaces it. */
export function outcomeAt8(view: ClusterView, jobs: readonly Job[]): RunOutcome {
  const own = new Set(jobs.map(({ id }) => lineageOf(view, id)));
  const all = new Set([...own].flatMap(({ first }) => laterLineages(view, first)));
  const newest = [...all]
    .flatMap(({ runs }) => runs.findLast(({ flow }) => flow !== "") ?? [])
    .sort((a, b) => a.order - b.order)
    .at(-1);
  const flow = flowById(view, newest?.flow ?? "");
  if (flow !== undefined) return fromFlow(view, lastFlow(view, flow));
  const firstFlow = newest?.lineage.firstFlow ?? "";
  const lineages = [...all].filter((lineage) => lineage.firstFlow === firstFlow);
  return {
    state: stateWithoutFlow(view, lineages, jobs.at(-1)?.scheduled?.jobCount ?? 0),
    flowId: newest?.flow,
    jobs: lineages.flatMap((lineage) => lineage.latest().job ?? []),
  };
}

function fromFlow(view: ClusterView, flow: Flow): RunOutcome {
  const { state, steps } = flowOutcome(view, flow);
  const jobs = steps.flatMap(({ rerun, settled }) => rerun?.job ?? settled.job ?? []);
  return { state, flowId: flow.id, jobs };
}

/** For a single job, and for a flow whose record newer flows have evicted. */
export function stateWithoutFlow(
  view: ClusterView,
  lineages: readonly Lineage[],
  jobCount: number,
): RunOutcome["state"] {
  const steps = lineages.map((lineage) => lineage.latest());
  const isRerunning = lineages.some(({ unfinishedReruns }) => unfinishedReruns.length > 0);
  if (isRerunning || !steps.every(isJobFinished)) return "running";
  const mayFail = (job: Job | undefined): boolean => !!job && specOf(job.spec).allowFailure;
  if (steps.some(({ state, job }) => state === "failed" && !mayFail(job))) return "failed";
  const skipped = steps.filter(({ latest }) => latest.isSkipped);
  if (steps.filter(({ state }) => state === "cancelled").length > skipped.length)
    return "cancelled";
  if (skipped.some(({ job }) => job !== undefined && isLeftOut(view, job))) return "failed";
  return steps.length >= jobCount ? "completed" : "expired";
}

/** Whether a skipped job needed only successes, which have all been achieved since. */
function isLeftOut(view: ClusterView, { spec }: Job): boolean {
  return specOf(spec).after.every(
    ({ job, when }) => when !== "failure" && lineageOf(view, job).latest().state === "completed",
  );
}
