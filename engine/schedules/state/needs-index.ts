import type { Schedule } from "./schedule.ts";

/** The `needs` of all schedules, in reverse. Derived, and not stored. Mutable; owned by the store. */
export class NeedsIndex {
  readonly #dependents = new Map<string, Map<string, Schedule>>();
  /** Ascending in the order of the table, which a snapshot keeps. */
  readonly #positions = new Map<string, number>();
  #nextPosition = 0;

  note(before: Schedule | null, after: Schedule | null): void {
    if (before !== null) this.#remove(before);
    if (after !== null) this.#add(after);
    else if (before !== null) this.#positions.delete(before.id);
  }

  /** The schedules of any owner that have this name in `needs`, oldest first. */
  dependents(name: string): readonly Schedule[] {
    const position = ({ id }: Schedule): number => this.#positions.get(id) ?? 0;
    const dependents = [...(this.#dependents.get(name)?.values() ?? [])];
    return dependents.sort((a, b) => position(a) - position(b));
  }

  #add(schedule: Schedule): void {
    const { id, needs = [] } = schedule;
    if (!this.#positions.has(id)) this.#positions.set(id, this.#nextPosition++);
    for (const needed of needs) {
      this.#dependents.set(needed, (this.#dependents.get(needed) ?? new Map()).set(id, schedule));
    }
  }

  #remove({ id, needs = [] }: Schedule): void {
    for (const needed of needs) {
      const dependents = this.#dependents.get(needed);
      if (dependents?.delete(id) && dependents.size === 0) this.#dependents.delete(needed);
    }
  }
}
