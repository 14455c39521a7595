import { assert } from "../assert.ts";

/** A FIFO queue that rejects items when it is full, instead of growing. */
export class BoundedQueue<T> {
  readonly capacity: number;
  #items: (T | undefined)[] = [];
  #head = 0;

  constructor(capacity: number) {
    assert(capacity > 0, "a queue holds at least one item");
    this.capacity = capacity;
  }

  get size(): number {
    return this.#items.length - this.#head;
  }

  /** Returns false if the queue is full. */
  push(item: T): boolean {
    if (this.size >= this.capacity) return false;
    this.#items.push(item);
    return true;
  }

  shift(): T | undefined {
    if (this.size === 0) return undefined;
    const item = this.#items[this.#head];
    // Release the removed item, which may hold half a megabyte.
    this.#items[this.#head] = undefined;
    this.#head += 1;
    if (this.size === 0) this.clear();
    else if (this.#head > 1024 && this.#head * 2 > this.#items.length) {
      this.#items = this.#items.slice(this.#head);
      this.#head = 0;
    }
    return item;
  }

  /** The newest item in the queue. */
  get last(): T | undefined {
    return this.#items.at(-1);
  }

  /** Removes the newest item. */
  dropLast(): void {
    if (this.size > 0) this.#items.pop();
    if (this.size === 0) this.clear();
  }

  clear(): void {
    this.#items = [];
    this.#head = 0;
  }
}
