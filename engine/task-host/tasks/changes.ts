import { firstOf, type Trigger } from "../../lib/first-of.ts";

/** A condition variable: lets callers wait for the next change. */
export class Changes {
  readonly #waiting = new Set<() => void>();

  /** Resolves at the next change, or at the first of the other events. */
  next(...others: readonly Trigger[]): Promise<void> {
    return firstOf(...others, (finish) => {
      this.#waiting.add(finish);
      return () => this.#waiting.delete(finish);
    });
  }

  notify(): void {
    for (const finish of [...this.#waiting]) finish();
  }
}
