import type { Index, Term } from "../../engine/model/ids.ts";
import type { Entry, PersistJob } from "../../engine/raft/types.ts";
import { logAfter } from "./disk-log.ts";

/** A log that ended with `last` in `term` is on disk. */
export type Proof = { readonly term: Term; readonly last: Entry };

/** A core's log, and how much of it the core knows to be on disk. */
export class KnownLog {
  #entries: readonly Entry[] = [];
  #stable: Index;

  constructor(index: Index) {
    this.#stable = index;
  }

  get last(): Entry | undefined {
    return this.#entries.at(-1);
  }

  get stable(): Index {
    return this.#stable;
  }

  write(job: PersistJob): void {
    this.#entries = logAfter(this.#entries, job);
    const from = job.entries[0]?.index;
    if (job.snapshot !== null) this.#stable = job.snapshot.index;
    else if (from !== undefined && from <= this.#stable) this.#stable = (from - 1) as Index;
  }

  /** What a write that begins now will prove; null: nothing that is not known. */
  proofIn(term: Term): Proof | null {
    const { last } = this;
    return last === undefined || last.index <= this.#stable ? null : { term, last };
  }

  /** Of an older term it proves nothing: the log may have been overwritten since. */
  accept({ term, last }: Proof, now: Term): void {
    const isKept = this.#entries.some((e) => e.index === last.index && e.term === last.term);
    if (isKept && term === now && last.index > this.#stable) this.#stable = last.index;
  }

  hasConfWithin(after: Index, upTo: Index): boolean {
    return this.#entries.some((e) => e.kind === "conf" && e.index > after && e.index <= upTo);
  }
}
