/** A value outside the component tree, in the form that `useSyncExternalStore` reads. */
export class SharedValue<T> {
  #current: T;
  readonly #listeners = new Set<() => void>();

  constructor(initial: T) {
    this.#current = initial;
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  readonly now = (): T => this.#current;

  set(value: T): void {
    this.#current = value;
    for (const listener of this.#listeners) listener();
  }
}
