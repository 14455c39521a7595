import { addCount } from "../../lib/collections/add-count.ts";
import { addToSet, removeFromSet } from "../../lib/collections/set-map.ts";
import type { Flow } from "../flows/flow.ts";
import { SortedChunks } from "../store/sorted-chunks.ts";

/** Identifies a position in submission order, even after the flow is deleted. */
export type FlowPosition = { readonly id: string; readonly submittedAt: number };

/** `sequence` ascends in the order of the table, which a snapshot keeps. */
type Key = { readonly submittedAt: number; readonly sequence: number };
type Entry = Key & { flow: Flow };

/** The flows of one table by time, by step, and by the flow that they continue. Mutable; owned by the store. */
export class FlowIndex {
  readonly #entries = new Map<string, Entry>();
  readonly #byTime = new SortedChunks<Entry, Key>(
    (a, b) => a.submittedAt - b.submittedAt || a.sequence - b.sequence,
  );
  readonly #partialReruns = new Map<string, Set<Entry>>();
  /** The number of flows that list each job. */
  readonly #steps = new Map<string, number>();
  #nextSequence = 0;

  note(before: Flow | null, after: Flow | null): void {
    const entry = before === null ? undefined : this.#entries.get(before.id);
    if (entry !== undefined && after !== null) entry.flow = after;
    else if (entry !== undefined) this.#remove(entry);
    else if (after !== null) this.#add(after);
  }

  hasStep(jobId: string): boolean {
    return this.#steps.has(jobId);
  }

  /** In the order of the table. */
  partialReruns(id: string): readonly Flow[] {
    return [...(this.#partialReruns.get(id) ?? [])].map(({ flow }) => flow);
  }

  /**
   * The table may change during the iteration. If it lacks the flow at `olderThan`, all flows of
   * that millisecond are included.
   */
  *newestFirst(olderThan?: FlowPosition): Generator<Flow, undefined> {
    const { id = "", submittedAt = Infinity } = olderThan ?? {};
    let entry = this.#byTime.before(this.#entries.get(id) ?? { submittedAt, sequence: Infinity });
    for (; entry !== undefined; entry = this.#byTime.before(entry)) yield entry.flow;
  }

  #add(flow: Flow): void {
    const entry = { submittedAt: flow.submittedAt, sequence: this.#nextSequence++, flow };
    this.#entries.set(flow.id, entry);
    this.#byTime.insert(entry);
    this.#countSteps(flow, 1);
    const earlier = flow.progress?.rerunOf;
    if (earlier) addToSet(this.#partialReruns, earlier, entry);
  }

  #countSteps({ jobs }: Flow, by: 1 | -1): void {
    for (const { jobId } of jobs) addCount(this.#steps, jobId, by);
  }

  #remove(entry: Entry): void {
    this.#entries.delete(entry.flow.id);
    this.#byTime.remove(entry);
    this.#countSteps(entry.flow, -1);
    removeFromSet(this.#partialReruns, entry.flow.progress?.rerunOf ?? "", entry);
  }
}
