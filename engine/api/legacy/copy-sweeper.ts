import { parseAttemptId } from "../../model/ids.ts";
import type { Fact } from "../../state/fact.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** Removals of many jobs share one pass over the copies of earlier versions. */
const SWEEP_MILLIS = 2_000;

/** Deletes the copies of output that earlier versions made, when their jobs are removed. */
export class CopySweeper {
  readonly #context: ApiContext;
  #mayHaveCopies = true;
  #cancelSweep: (() => void) | null = null;

  constructor(context: ApiContext) {
    this.#context = context;
  }

  stop(): void {
    this.#mayHaveCopies = false;
    this.#cancelSweep?.();
  }

  onFacts(facts: readonly Fact[]): void {
    if (!this.#mayHaveCopies || !facts.some(({ kind }) => kind === "job-removed")) return;
    this.#cancelSweep ??= this.#context.platform.timers.after(
      SWEEP_MILLIS,
      () => void this.#sweep(),
    );
  }

  /** A lagging replica may not know a job yet, but its removal is final. */
  async #sweep(): Promise<void> {
    const { data, replica } = this.#context;
    this.#cancelSweep = null;
    const left = await data.legacyCopies
      .retain((attemptId) => {
        if (attemptId.endsWith(".part")) return false;
        return replica.view.expired(parseAttemptId(attemptId).jobId) === undefined;
      })
      .catch(() => 1);
    if (left === 0) this.#mayHaveCopies = false;
  }
}
