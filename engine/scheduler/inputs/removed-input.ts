import { isOptionalPart } from "../../model/blobs/manifest.ts";
import type { JobId } from "../../model/ids.ts";
import type { Dependency } from "../../model/job-spec.ts";
import type { Owned } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { removedOutputs } from "../../state/jobs/removed-outputs.ts";
import { type Source, sourcesOf } from "../../state/lineage/dependency-runs.ts";
import type { Run } from "../../state/lineage/run.ts";
import { type JobInput, jobInputs, jobSources, producerJob } from "./job-inputs.ts";

/** A removed job or element, and the directory of its files if that is still known. */
export type RemovedInput = { readonly jobId: JobId; readonly directory: string | null };

/** The first required input of a job that was removed, and that no rerun has replaced. */
export function removedInput(
  view: ClusterView,
  job: Job,
  inputs: readonly JobInput[] = jobInputs(view, job),
): RemovedInput | null {
  const [element] = inputs.flatMap((input) =>
    input.parts.filter((part) => part.isRemoved && !isOptionalPart(input, part)),
  );
  if (element !== undefined) return element;
  for (const source of jobSources(view, job)) {
    const jobId = removedRun(view, job, source);
    const producer = producerJob(source);
    const input = inputs.find(({ runs }) => producer !== undefined && runs.includes(producer));
    if (jobId !== undefined) return { jobId, directory: input?.directory ?? null };
  }
  return null;
}

/** A removed dependency of which it is not recorded whether it had files or a result. */
export function uncertainDependency(
  view: ClusterView,
  { principal }: Owned,
  after: readonly Dependency[],
): JobId | null {
  const isUncertain = (source: Source): boolean =>
    producerJob(source) === undefined &&
    removedOutputs(view, { principal }, source.runs.full.id) === "unknown";
  return (
    sourcesOf(view, { principal, isStep: true }, after).find(isUncertain)?.runs.full.id ?? null
  );
}

function removedRun(view: ClusterView, job: Job, source: Source): JobId | undefined {
  const { runs, forgotten, missing, repairs, element, after } = source;
  if (element !== undefined) return undefined;
  const mayHaveHadFiles = ({ id }: Run): boolean => view.expired(id)?.outputs !== "none";
  const rerun = missing.find(mayHaveHadFiles);
  if (rerun !== undefined) return rerun.id;
  const hadFiles = ({ id }: Run): boolean => removedOutputs(view, job, id) === "some";
  const required: readonly Run[] = runs.isComplete ? runs.runs : repairs;
  const removed = runs.job === undefined ? required.find(hadFiles) : undefined;
  if (removed !== undefined || runs.isComplete) return removed?.id;
  // The deleted runs may have completed the other elements, and a repair alone has only some.
  const deleted = forgotten.filter(mayHaveHadFiles);
  const isRepaired =
    runs.jobs.some(({ state }) => state === "completed") &&
    after.some(({ when }) => when !== "failure");
  return (deleted.find(hadFiles) ?? (isRepaired ? deleted[0] : undefined))?.id;
}
