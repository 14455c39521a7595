import { afterMillis } from "../after-millis.ts";

/** A condition variable: lets callers wait for the next change. */
export class Changes {
  readonly #waiting = new Set<() => void>();

  /** Resolves at the next change, or after `millis`. */
  next(millis = Number.POSITIVE_INFINITY): Promise<void> {
    return new Promise((resolve) => {
      const finish = (): void => {
        cancel();
        this.#waiting.delete(finish);
        resolve();
      };
      const cancel = millis === Number.POSITIVE_INFINITY ? () => {} : afterMillis(millis, finish);
      this.#waiting.add(finish);
    });
  }

  notify(): void {
    for (const finish of [...this.#waiting]) finish();
  }
}
