import type Dockerode from "dockerode";
import { isAlreadySo } from "./failure.ts";

/** More than the daemon and the way from it hold of a container that writes no more. */
const REST_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Freezes a container while there is no room for its output, and reads on: what the daemon still has
 * of a container that ends is lost two seconds later, so it must not wait there.
 */
export class ContainerHold {
  readonly #container: Dockerode.Container;
  #isFrozen = false;
  #restBytes = 0;

  constructor(container: Dockerode.Container) {
    this.#container = container;
  }

  /** Resolves when more may be read, of `byteCount` bytes for which there was no room. */
  until(room: Promise<void>, byteCount: number): void | Promise<void> {
    if (!this.#isFrozen) return this.#freeze(room);
    this.#restBytes += byteCount;
    // It was woken, by a signal: now it waits as others do.
    if (this.#restBytes > REST_BYTES_MAX) return room;
  }

  /** For a container that a host before this one may have left frozen. */
  async thaw(): Promise<void> {
    this.#isFrozen = false;
    await this.#container.unpause().catch(() => undefined);
  }

  async #freeze(room: Promise<void>): Promise<void> {
    this.#isFrozen = true;
    this.#restBytes = 0;
    // What has ended writes no more, and is read to its end.
    const canReadOn = await this.#container.pause().then(() => true, isAlreadySo);
    const thawed = room.then(() => this.thaw());
    if (!canReadOn) await thawed;
  }
}
