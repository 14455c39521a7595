import { assert } from "../../lib/assert.ts";
import type { JobId } from "../../model/ids.ts";
import type { Job } from "../cluster-state.ts";
import { type JobSource, sourceName, sourceOf } from "../jobs/job-source.ts";
import type { RecordTable } from "./record-table.ts";
import { NO_SLOT, SlotLists } from "./slot-lists.ts";

type Group = { readonly source: JobSource; readonly list: number; size: number };

/** The finished jobs, by schedule. Derived, and not stored. Mutable; owned by the state store. */
export class FinishedJobs<J extends Job = Job> {
  readonly #jobs: RecordTable<JobId, J>;
  readonly #slots = new SlotLists(1);
  readonly #groups = new Map<string, Group>();
  readonly #freeLists: number[] = [];

  constructor(jobs: RecordTable<JobId, J>) {
    this.#jobs = jobs;
  }

  /** Each source that has finished jobs, with their number. */
  groups(): readonly { readonly source: JobSource; readonly size: number }[] {
    return [...this.#groups.values()];
  }

  /**
   * In order of completion; those loaded from a snapshot come first, in submission order. `after`
   * must be one of them. During the iteration, only the last returned job may be removed.
   */
  *of(source: JobSource, after?: JobId): Generator<J> {
    const list = this.#groups.get(sourceName(source))?.list;
    if (list === undefined) return;
    const last = after === undefined ? null : this.#jobs.slotOf(after);
    let slot = last === null ? this.#slots.oldest(list) : this.#slots.newerThan(last);
    while (slot !== NO_SLOT) {
      const next = this.#slots.newerThan(slot);
      yield this.#jobs.at(slot);
      slot = next;
    }
  }

  add(job: J, slot: number): void {
    const source = sourceOf(job);
    const name = sourceName(source);
    let group = this.#groups.get(name);
    if (group === undefined) {
      group = { source, list: this.#freeLists.pop() ?? this.#groups.size, size: 0 };
      this.#groups.set(name, group);
    }
    group.size += 1;
    this.#slots.append(group.list, slot);
  }

  remove(job: J, slot: number): void {
    const name = sourceName(sourceOf(job));
    const group = this.#groups.get(name);
    assert(group !== undefined, "a finished job is in its group");
    this.#slots.remove(group.list, slot);
    group.size -= 1;
    if (group.size > 0) return;
    this.#groups.delete(name);
    this.#freeLists.push(group.list);
  }
}
