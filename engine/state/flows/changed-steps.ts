import type { JobId } from "../../model/ids.ts";
import type { Job } from "../cluster-state.ts";
import { isElement } from "../jobs/job-kinds.ts";

/** Sorts the changed jobs of one entry by flow. The list may grow between calls. */
export class ChangedSteps {
  readonly #changed: readonly Job[];
  readonly #byFlow = new Map<string, JobId[]>();
  #readCount = 0;

  constructor(changed: readonly Job[]) {
    this.#changed = changed;
  }

  /** The steps of this flow that have changed since the last call for it. */
  take(flowId: string): readonly JobId[] {
    for (const job of this.#changed.slice(this.#readCount)) {
      if (job.links?.flow && !isElement(job))
        this.#byFlow.getOrInsert(job.links.flow, []).push(job.id);
    }
    this.#readCount = this.#changed.length;
    const steps = this.#byFlow.get(flowId) ?? [];
    this.#byFlow.delete(flowId);
    return steps;
  }
}
