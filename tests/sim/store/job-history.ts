import type { JobId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { ClusterView, Job, JobState } from "../../../engine/state/cluster-state.ts";
import { flowById } from "../../../engine/state/flows/flow.ts";
import { isJobFinished } from "../../../engine/state/jobs/attempts/attempt-lifecycle.ts";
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
  /** The job or array that it repeats, or empty. */
  readonly repeats: string;
  /** The flow that its run began with, or empty. */
  readonly firstFlow: string;
  readonly isRecomputation: boolean;
  /** The log indexes at which it finished and was deleted. */
  readonly endedAt: number;
  readonly deletedAt: number;
  /** It still counts after its deletion. */
  readonly isRemembered: boolean;
};

type Changed = { readonly jobId: JobId; readonly state: JobState; readonly index: number };

/** Every job that the cluster ever had. Unlike the replicated state, it forgets nothing. */
export class JobHistory {
  readonly #jobs = new Map<JobId, PastJob>();

  readonly #firstFlows = new Map<string, string>();

  /** The record is the current one, so it may be newer than the fact, or deleted. */
  note({ jobId: id, state, index }: Changed, view: ClusterView): void {
    const job = view.jobs.get(id);
    const known = job === undefined ? this.#jobs.get(id) : this.#describe(job, view);
    const endedAt = isJobFinished({ state }) ? index : Number.POSITIVE_INFINITY;
    if (known !== undefined) this.#jobs.set(id, { ...known, state, endedAt });
  }

  noteDeletion(id: JobId, index: number, view: ClusterView): void {
    const known = this.#jobs.get(id);
    if (known === undefined) return;
    const isRemembered = known.isRemembered && view.expired(id)?.run !== undefined;
    this.#jobs.set(id, { ...known, deletedAt: index, isRemembered });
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

  #describe(job: Job, view: ClusterView): PastJob {
    const { id, principal, spec, state, links } = job;
    const element = links?.array ? { array: links.array as JobId, index: links.index } : null;
    const earlier = this.get(links?.array || links?.rerunOf || "");
    const firstFlow = links?.flow ? this.#firstFlow(links.flow, view) : (earlier?.firstFlow ?? "");
    return {
      id,
      owner: principal,
      spec: specOf(spec),
      state,
      element,
      firstRun: earlier?.firstRun ?? id,
      repeats: element === null ? (earlier?.element?.array ?? earlier?.id ?? "") : "",
      firstFlow,
      isRecomputation: job.rerunCause === "lost-files",
      endedAt: Number.POSITIVE_INFINITY,
      deletedAt: Number.POSITIVE_INFINITY,
      isRemembered: firstFlow !== "" || job.scheduled !== null,
    };
  }

  #firstFlow(id: string, view: ClusterView): string {
    const earlier = flowById(view, id)?.progress?.rerunOf ?? "";
    const first = this.#firstFlows.get(id) ?? this.#firstFlows.get(earlier) ?? id;
    this.#firstFlows.set(id, first);
    return first;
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
