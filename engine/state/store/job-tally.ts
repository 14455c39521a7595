import type { Job, JobCounts, JobState, SkippedCounts } from "../cluster-state.ts";
import type { JobLinks } from "../jobs/job-fields.ts";
import { isSkipped } from "../jobs/job-kinds.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { InternedSpec } from "./spec-table.ts";

type Counted = Pick<Job, "state" | "reason"> & {
  readonly links: JobLinks | null;
  readonly spec: InternedSpec;
};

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
  #futureElements = 0;

  get all(): JobCounts {
    return { ...this.#all };
  }

  get elements(): JobCounts {
    return { ...this.#elements };
  }

  get skipped(): SkippedCounts {
    return { ...this.#skipped };
  }

  /** The elements that unfinished arrays have yet to create. */
  get futureElements(): number {
    return this.#futureElements;
  }

  /** `by` is 1 to add the job, and -1 to remove it or its previous version. */
  count(job: Counted, by: 1 | -1): void {
    const { state, links } = job;
    const isElement = links !== null && links.array !== "";
    this.#all[state] += by;
    if (isElement) this.#elements[state] += by;
    else if (job.spec.hasArray) this.#futureElements += by * futureElementsOf(job);
    if (state === "cancelled" && isSkipped(job))
      this.#skipped[isElement ? "elements" : "jobs"] += by;
  }
}

function futureElementsOf({ state, spec, links }: Counted): number {
  const array = state === "pending" || state === "running" ? specOf(spec).array : null;
  return array === null ? 0 : (array.only.length || array.count) - (links?.elements?.created ?? 0);
}
