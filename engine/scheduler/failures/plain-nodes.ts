import { usesWork } from "../../model/artifact-paths.ts";
import { PLAIN_FILES_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { needsSandbox, sandboxOption } from "../../model/needs-sandbox.ts";
import type { ClusterView, Job, NodeRecord } from "../../state/cluster-state.ts";
import { SpecCache } from "../../state/jobs/spec-cache.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { jobSources, producerJob } from "../inputs/job-inputs.ts";

/** Nodes that would fail a job. `reason` follows the name of each. */
export type Unable = { readonly nodeIds: readonly NodeId[]; readonly reason: string };

const NO_SANDBOX = "has no sandbox, which this job needs";
const OUTDATED = "needs an upgrade to run a job with files without a sandbox";

const sandboxNeeds = new SpecCache<ReturnType<typeof sandboxNeed>>();

/** Finds the nodes that would give a job to the plain driver, which would reject it. */
export class PlainNodes {
  readonly #view: ClusterView;
  readonly #withoutSandbox: readonly NodeId[];
  /** Up to version 1.1.0, that driver rejects every job that has files. */
  readonly #outdated: readonly NodeRecord[];

  constructor(view: ClusterView) {
    const nodes = [...view.nodes.values()].filter(({ drivers }) => drivers.includes("plain"));
    this.#view = view;
    this.#withoutSandbox = nodes.filter(({ drivers }) => drivers.length === 1).map(({ id }) => id);
    this.#outdated = nodes.filter(({ featureLevel }) => featureLevel < PLAIN_FILES_LEVEL);
  }

  unableToRun(job: Job): Unable | null {
    if (this.#withoutSandbox.length > 0 && this.#needsSandbox(job)) {
      return { nodeIds: this.#withoutSandbox, reason: NO_SANDBOX };
    }
    if (this.#outdated.length === 0) return null;
    const spec = specOf(job.spec);
    const nodeIds = this.#outdated
      .filter(({ drivers }) => spec.driver === "plain" || drivers.length === 1)
      .map(({ id }) => id);
    if (nodeIds.length === 0 || spec.here !== "") return null;
    return usesWork(spec) || this.#receivesFiles(job) ? { nodeIds, reason: OUTDATED } : null;
  }

  #needsSandbox(job: Job): boolean {
    let need = sandboxNeeds.get(job.spec);
    if (need === undefined) {
      need = sandboxNeed(specOf(job.spec));
      sandboxNeeds.add(job.spec, need);
    }
    return need === "always" || (need === "with inputs" && this.#receivesFiles(job));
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

function sandboxNeed(spec: JobSpec): "always" | "with inputs" | "never" {
  if (spec.driver !== "auto" || spec.here !== "") return "never";
  // Without a sandbox, only root can change the user, and a node does not report its account.
  if (spec.user !== "" || (sandboxOption(spec) ?? needsSandbox(spec)) !== null) return "always";
  // A task gets its inputs as an upload.
  return needsSandbox({ ...spec, upload: "inputs" }) === null ? "never" : "with inputs";
}
