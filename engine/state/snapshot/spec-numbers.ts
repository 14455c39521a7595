import type { InternedSpec } from "../store/spec-table.ts";

/** Only this many recent specs can be referenced by number. */
const WINDOW = 8_192;

/**
 * The writer's side: a spec is written once for nearby jobs that share it. If another spec has
 * taken its slot, it is written again, which only costs space.
 */
export class SpecNumbers {
  readonly #specs: (InternedSpec | null)[] = Array.from({ length: WINDOW }, () => null);
  readonly #numbers = new Float64Array(WINDOW);
  #next = 0;

  /** Null if the spec must be written and then added. */
  find(spec: InternedSpec): number | null {
    const slot = slotOf(spec);
    const number = this.#numbers[slot] ?? 0;
    return this.#specs[slot] === spec && number >= this.#next - WINDOW ? number : null;
  }

  /** Returns the spec's number. */
  add(spec: InternedSpec): number {
    const slot = slotOf(spec);
    const number = this.#next;
    this.#specs[slot] = spec;
    this.#numbers[slot] = number;
    this.#next += 1;
    return number;
  }
}

const slotOf = (spec: InternedSpec): number => spec.low & (WINDOW - 1);

/** The reader's side: holds the specs that the writer can still reference. */
export class NumberedSpecs {
  readonly #window: InternedSpec[] = [];
  #next = 0;

  add(spec: InternedSpec): void {
    this.#window[this.#next % WINDOW] = spec;
    this.#next += 1;
  }

  at(number: number): InternedSpec | undefined {
    const isKnown = number < this.#next && number >= this.#next - WINDOW;
    return isKnown ? this.#window[number % WINDOW] : undefined;
  }
}
