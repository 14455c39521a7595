import { leavesFiles } from "../../model/files/artifact-paths.ts";
import type { JobId, NodeId } from "../../model/ids.ts";
import { STORE_SHORTAGE } from "../../state/blobs/store-shortage.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { RUNNING_FLOW } from "../../state/flows/flow.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { isRerun } from "../../state/lineage/run.ts";
import { jobSources } from "./job-inputs.ts";

const NO_NODES: readonly NodeId[] = [];

/**
 * A node whose store is over its limit with data that a user's jobs need starts no new jobs of that
 * user. The jobs that lead to the data being consumed are exempt, or it would be needed for ever.
 * Valid for one state of the view.
 */
export class HeldBackJobs {
  readonly #view: ClusterView;
  readonly #nodesByUser = new Map<string, NodeId[]>();
  /** By job, or by array for its elements. */
  readonly #isExempt = new Map<JobId, boolean>();

  constructor(view: ClusterView) {
    this.#view = view;
    for (const { id, heldBack } of view.records(STORE_SHORTAGE).values()) {
      for (const user of heldBack) this.#nodesByUser.getOrInsert(user, []).push(id);
    }
  }

  /** The nodes on which this pending job may not start. */
  closedNodes(job: Job): readonly NodeId[] {
    const nodes = this.#nodesByUser.get(job.principal);
    if (nodes === undefined || (job.run?.attempt ?? 0) > 0) return NO_NODES;
    const array = job.links?.array ? this.#view.jobs.get(job.links.array) : undefined;
    const run = array ?? job;
    // It recreates files that another job waits for.
    if (isRerun(run) && this.#view.neededBy(run) !== null) return NO_NODES;
    const isExempt = this.#isExempt.get(run.id) ?? this.#leadsToConsumer(run);
    if (array !== undefined) this.#isExempt.set(array.id, isExempt);
    return isExempt ? NO_NODES : nodes;
  }

  #leadsToConsumer(job: Job): boolean {
    // Most jobs stand alone, and a plan may pass a long queue of them.
    if (this.#successors(job).next().done) return this.#isConsumer(job);
    const reached = new Set([job]);
    for (const one of reached) {
      const known = this.#isExempt.get(one.id);
      if (known === false) continue;
      if (known ?? this.#isConsumer(one)) {
        this.#isExempt.set(one.id, true);
        return true;
      }
      for (const dependent of this.#successors(one)) reached.add(dependent);
    }
    for (const { id } of reached) this.#isExempt.set(id, false);
    return false;
  }

  /** The jobs that cannot start before this one has finished. */
  *#successors({ id, links }: Job): Generator<Job> {
    const view = this.#view;
    yield* view.dependentsOf(id);
    const flow = links?.flow ? view.records(RUNNING_FLOW).get(links.flow) : undefined;
    // The `finally` steps are the last ones, and wait for all others without naming them.
    const steps = flow?.progress?.steps ?? [];
    for (let position = steps.length - 1; steps[position]?.isFinally; position--) {
      const step = view.jobs.get(flow?.jobs[position]?.jobId as JobId);
      if (step?.reason === "blocked") yield step;
    }
  }

  /** Whether files that it will receive exist already. */
  #isConsumer(job: Job): boolean {
    if (!job.spec.relates) return false;
    const producers = jobSources(this.#view, job).flatMap(
      ({ element, runs }) => element ?? runs.jobs,
    );
    return producers.some((producer) => {
      if (producer.principal !== job.principal || !leavesFiles(specOf(producer.spec))) return false;
      const { completed = 0, failed = 0 } = producer.links?.elements ?? {};
      return isJobFinished(producer) || completed + failed > 0;
    });
  }
}
