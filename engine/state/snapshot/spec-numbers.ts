import type { InternedSpec } from "../store/spec-table.ts";

/** No number that is older than this is used again. */
const WINDOW = 8_192;

/**
 * The writer's side: each distinct spec is written once near the jobs that share it. A spec whose
 * slot another one has taken is written again: that costs its bytes, and nothing else.
 */
export class SpecNumbers {
  readonly #specs: (InternedSpec | null)[] = Array.from({ length: WINDOW }, () => null);
  readonly #numbers = new Float64Array(WINDOW);
  #next = 0;

  /** Null: it must be written, and then be added. */
  find(spec: InternedSpec): number | null {
    const slot = slotOf(spec);
    const number = this.#numbers[slot] ?? 0;
    return this.#specs[slot] === spec && number >= this.#next - WINDOW ? number : null;
  }

  /** Its number. */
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

/** The reader's side: holds what the writer may still name. */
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
