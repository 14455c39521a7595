import { err, ok, type Result } from "../lib/result.ts";
import { resultName } from "../model/files/artifact-paths.ts";
import type { AttemptId, JobId } from "../model/ids.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { dependentOf, sourcesOf } from "../state/lineage/dependency-runs.ts";
import { producerJob } from "./inputs/job-inputs.ts";

/** The result file that lists the items of an array, and the name of the job that wrote it. */
export type ItemsSource = {
  readonly name: string;
  readonly attemptId: AttemptId;
  readonly path: string;
};

/** The result to read: that of the source's latest completed run, as for any other input. */
export function itemsSource(view: ClusterView, job: Job): Result<ItemsSource, string> {
  const id = specOf(job.spec).array?.itemsFrom as JobId;
  const [source] = sourcesOf(view, dependentOf(view, job), [{ job: id, when: "any" }]).map(
    producerJob,
  );
  if (source === undefined) {
    const cause = view.jobs.has(id)
      ? "belongs to another user"
      : "has been deleted, and its result with it";
    return err(`job ${id} ${cause}`);
  }
  const spec = specOf(source.spec);
  const name = spec.name || id;
  if (spec.result === "") return err(`${name} has no result: set result in that job`);
  if (spec.array !== null) return err(`${name} is an array: add a job that lists its results`);
  const attempt = view.attemptsOf(source.id).at(-1);
  if (source.state !== "completed" || attempt === undefined) return err(`${name} did not complete`);
  return ok({ name, attemptId: attempt.id, path: resultName(spec) });
}
