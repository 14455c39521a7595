import { usesWork } from "../../model/artifact-paths.ts";
import { PLAIN_FILES_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import type { ClusterView, Job, NodeRecord } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { jobSources, producerJob } from "../inputs/job-inputs.ts";

const NONE: readonly NodeId[] = [];

/** Up to version 1.1.0, a node fails a job that has files and runs without a sandbox. */
export class OutdatedNodes {
  readonly #view: ClusterView;
  readonly #nodes: readonly NodeRecord[];

  constructor(view: ClusterView) {
    this.#view = view;
    this.#nodes = [...view.nodes.values()].filter(
      ({ featureLevel, drivers }) => featureLevel < PLAIN_FILES_LEVEL && drivers.includes("plain"),
    );
  }

  /** The nodes that would fail this job because of their version. */
  for(job: Job): readonly NodeId[] {
    if (this.#nodes.length === 0) return NONE;
    const spec = specOf(job.spec);
    const plain = this.#nodes.filter(
      ({ drivers }) => spec.driver === "plain" || drivers.length === 1,
    );
    if (plain.length === 0 || spec.here !== "") return NONE;
    return usesWork(spec) || this.#receivesFiles(job) ? plain.map(({ id }) => id) : NONE;
  }

  #receivesFiles(job: Job): boolean {
    const run = (job.links?.array && this.#view.jobs.get(job.links.array)) || job;
    if (!run.spec.relates) return false;
    return jobSources(this.#view, run).some((source) => {
      const producer = producerJob(source);
      return producer !== undefined && specOf(producer.spec).artifacts.length > 0;
    });
  }
}
