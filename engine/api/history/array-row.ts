import type { SlowestElement, TimeSpan } from "../../../proto/gen/nl/v1/history.ts";
import type { Job } from "../../state/cluster-state.ts";
import { itemOf } from "../../state/jobs/element-id.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { Generation } from "../../state/lineage/generation.ts";
import { durationOf } from "./job-times.ts";
import { mapInSlices, type Sliced } from "./slices.ts";

/** Folds the elements of an array into one row of a timeline. */
export class ArrayRow {
  #slowest: { readonly job: Job; readonly millis: number } | null = null;
  #since = Number.POSITIVE_INFINITY;
  #until = 0;
  #running: TimeSpan | null = null;

  add(element: Job, spans: readonly TimeSpan[], now: number): void {
    const millis = durationOf(element, now) ?? -1;
    if (millis > (this.#slowest?.millis ?? -1)) this.#slowest = { job: element, millis };
    for (const span of spans) {
      this.#since = Math.min(this.#since, span.from);
      this.#until = Math.max(this.#until, span.to);
      if (span.kind !== "running") continue;
      const { from, to, nodeId } = this.#running ?? span;
      this.#running = {
        ...span,
        from: Math.min(from, span.from),
        to: Math.max(to, span.to),
        nodeId: nodeId === span.nodeId ? nodeId : "",
      };
    }
  }

  /** The wait for the first element, and the time from its start to the end of the last. */
  spans(failed: boolean): TimeSpan[] {
    const { from: to = this.#until, nodeId = "" } = this.#running ?? {};
    const waiting = { kind: "waiting", from: this.#since, to, nodeId, failed: false };
    return [
      ...(to > this.#since ? [waiting] : []),
      ...(this.#running === null ? [] : [{ ...this.#running, failed }]),
    ];
  }

  slowest(): SlowestElement | undefined {
    if (this.#slowest === null) return undefined;
    const { job, millis: durationMillis } = this.#slowest;
    const item = itemOf(job, specOf(job.spec).array) ?? "";
    return { jobId: job.id, index: job.links?.index ?? 0, item, durationMillis };
  }
}

/** Among the latest runs of the elements. Undefined for a job that is not an array. */
export function* slowestElement(runs: Generation, now: number): Sliced<SlowestElement | undefined> {
  const row = new ArrayRow();
  const add = (element: Job): void => row.add(element, [], now);
  yield* mapInSlices(runs.newestElements(), () => 1, add);
  return row.slowest();
}
