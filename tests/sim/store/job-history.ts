import type { JobId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { Job, JobState } from "../../../engine/state/cluster-state.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";

export type PastJob = {
  readonly id: JobId;
  readonly owner: string;
  readonly spec: JobSpec;
  readonly state: JobState;
  /** For an element, its array and its index. */
  readonly element: { readonly array: JobId; readonly index: number } | null;
  /** The first run of the job or array that this one repeats or belongs to; otherwise its own id. */
  readonly firstRun: JobId;
};

/** Every job that the cluster ever had. Unlike the replicated state, it forgets nothing. */
export class JobHistory {
  readonly #jobs = new Map<JobId, PastJob>();

  /** `job` is the current record, unless it was deleted. */
  note(id: JobId, state: JobState, job: Job | undefined): void {
    const known = job === undefined ? this.#jobs.get(id) : this.#describe(job);
    if (known !== undefined) this.#jobs.set(id, { ...known, state });
  }

  get(id: string): PastJob | undefined {
    return this.#jobs.get(id as JobId);
  }

  /** In order of submission. */
  all(): readonly PastJob[] {
    return [...this.#jobs.values()];
  }

  /** The dependencies from which a job receives files: those of its owner that leave any. */
  producers({ owner, spec }: PastJob): readonly PastJob[] {
    return spec.after
      .flatMap(({ job }) => this.get(job) ?? [])
      .filter((one) => one.owner === owner)
      .filter((one) => one.spec.artifacts.length > 0 || one.spec.result !== "");
  }

  #describe({ id, principal, spec, state, links }: Job): PastJob {
    const element = links?.array ? { array: links.array as JobId, index: links.index } : null;
    const firstRun = this.get(links?.array || links?.rerunOf || "")?.firstRun ?? id;
    return { id, owner: principal, spec: specOf(spec), state, element, firstRun };
  }
}

/** For the trace. */
export function describeJob({ id, owner, spec, element, firstRun }: PastJob): string {
  const after = spec.after.map(({ job, when }) => `${job}:${when}`);
  const indexes = element === null ? (spec.array?.only ?? []) : [element.index];
  const name = `${spec.name}${spec.array === null ? "" : `[${indexes}]`}`;
  return `job ${id} is ${name} of ${owner}, first run ${firstRun}, after [${after}]`;
}

export const isArray = ({ spec, element }: PastJob): boolean =>
  spec.array !== null && element === null;

export const hasFinished = ({ state }: PastJob): boolean =>
  state === "completed" || state === "failed" || state === "cancelled";
