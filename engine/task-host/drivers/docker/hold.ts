import type Dockerode from "dockerode";
import { isAlreadySo } from "./failure.ts";

/** More than the daemon and its connection can buffer for a paused container. */
const REST_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Pauses a container while its output is under backpressure, and keeps reading. The daemon drops
 * buffered output two seconds after a container exits, so output must not wait there.
 */
export class ContainerHold {
  readonly #container: Dockerode.Container;
  #isFrozen = false;
  #restBytes = 0;

  constructor(container: Dockerode.Container) {
    this.#container = container;
  }

  /** Called for `byteCount` bytes that hit backpressure. Resolves when reading may continue. */
  until(drained: Promise<void>, byteCount: number): void | Promise<void> {
    if (!this.#isFrozen) return this.#freeze(drained);
    this.#restBytes += byteCount;
    // A signal has resumed the container. Fall back to ordinary backpressure.
    if (this.#restBytes > REST_BYTES_MAX) return drained;
  }

  /** Resumes a container that a previous host may have left paused. */
  async thaw(): Promise<void> {
    this.#isFrozen = false;
    await this.#container.unpause().catch(() => undefined);
  }

  async #freeze(drained: Promise<void>): Promise<void> {
    this.#isFrozen = true;
    this.#restBytes = 0;
    // An exited container writes no more, so it is read to the end.
    const canReadOn = await this.#container.pause().then(() => true, isAlreadySo);
    const thawed = drained.then(() => this.thaw());
    if (!canReadOn) await thawed;
  }
}
