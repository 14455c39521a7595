import type { Job, JobCounts, JobState, SkippedCounts } from "../cluster-state.ts";
import type { JobLinks } from "../jobs/job-fields.ts";
import { isSkipped } from "../jobs/job-kinds.ts";

type Counted = Pick<Job, "state" | "reason"> & { readonly links: JobLinks | null };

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
  readonly #skipped = { jobs: 0, elements: 0 };

  get all(): JobCounts {
    return { ...this.#all };
  }

  get elements(): JobCounts {
    return { ...this.#elements };
  }

  get skipped(): SkippedCounts {
    return { ...this.#skipped };
  }

  /** `by` is 1 to add the job, and -1 to remove it or its previous version. */
  count(job: Counted, by: 1 | -1): void {
    const { state, links } = job;
    const isElement = links !== null && links.array !== "";
    this.#all[state] += by;
    if (isElement) this.#elements[state] += by;
    if (state === "cancelled" && isSkipped(job))
      this.#skipped[isElement ? "elements" : "jobs"] += by;
  }
}
