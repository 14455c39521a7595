import type { JobCounts, JobState } from "../cluster-state.ts";
import type { JobLinks } from "../jobs/job-fields.ts";

type Counted = { readonly state: JobState; readonly links: JobLinks | null };

const none = (): Record<JobState, number> => ({
  pending: 0,
  assigned: 0,
  running: 0,
  completed: 0,
  failed: 0,
  cancelled: 0,
});

/** How many jobs are in which state, and how many of them are elements of arrays. Mutable. */
export class JobTally {
  readonly #all = none();
  readonly #elements = none();

  get all(): JobCounts {
    return { ...this.#all };
  }

  get elements(): JobCounts {
    return { ...this.#elements };
  }

  /** `by` is 1 to add the job, and -1 to remove it or its previous version. */
  count({ state, links }: Counted, by: 1 | -1): void {
    this.#all[state] += by;
    if (links !== null && links.array !== "") this.#elements[state] += by;
  }
}
