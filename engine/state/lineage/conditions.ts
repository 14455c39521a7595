import type { Dependency } from "../../model/job-spec.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { flowById } from "../flows/flow.ts";
import { stepsOf } from "../flows/flow-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { familyOf, memberOf } from "./find-lineage.ts";

/** From the id of any run of a dependency to the entries of `after` that the user wrote for it. */
export type WrittenConditions = (id: string) => readonly Dependency[];

export const excludesFailure = ({ when }: Pick<Dependency, "when">): boolean =>
  when === "success" || when === "not_failed";

/** A rerun waits for `any` outcome of finished jobs, so its conditions are in its earlier runs. */
export function writtenConditions(view: ClusterView, job: Job): WrittenConditions {
  const firstRun = (id: string) =>
    familyOf(view, memberOf(view, id, job).id, job).lineages[0]?.first;
  const collect = () => {
    const { step, lineage } = memberOf(view, job.id);
    const inSpecs = [firstRun(job.id), lineage.first, step].map((run) =>
      run?.job ? specOf(run.job.spec).after.filter(({ when }) => when !== "any") : [],
    );
    // A flow can be rerun with other conditions, so a later list overrides an earlier one.
    const lists = [...inSpecs, step.job ? flowEdges(view, step.job) : []];
    return new Map(lists.flatMap((list) => [...Map.groupBy(list, (one) => firstRun(one.job)?.id)]));
  };
  let written: ReturnType<typeof collect> | undefined;
  return (id) => {
    written ??= collect();
    return written.get(firstRun(id)?.id) ?? [];
  };
}

/** The dependencies of a step in the graph of its own flow. */
export function flowEdges(view: ClusterView, { id, links }: Job): readonly Dependency[] {
  const flow = flowById(view, links?.flow ?? "");
  if (flow === undefined) return [];
  const step = stepsOf(view, flow)[flow.jobs.findIndex(({ jobId }) => jobId === id)];
  return Object.entries(step?.after ?? {}).flatMap(([when, positions]) =>
    positions.map((position) => ({ job: flow.jobs[position]?.jobId, when }) as Dependency),
  );
}
