import { open } from "node:fs/promises";

const STEP_BYTES = 16 * 1024 * 1024;

/**
 * Syncs a growing file in steps, while the next step is written. A single sync at the end would delay
 * those of the Raft log, and outlast the timeout of a call.
 */
export class WriteBack {
  readonly #path: string;
  #startedBytes = 0;
  #syncing = Promise.resolve();

  constructor(path: string) {
    this.#path = path;
  }

  async onWritten(sizeBytes: number): Promise<void> {
    if (sizeBytes - this.#startedBytes < STEP_BYTES) return;
    await this.#syncing;
    this.#startedBytes = sizeBytes;
    this.#syncing = this.#sync();
    this.#syncing.catch(() => {});
  }

  /** Await it before the last sync, which may not repeat the error of an earlier one. */
  settled(): Promise<void> {
    return this.#syncing;
  }

  async #sync(): Promise<void> {
    await using file = await open(this.#path, "r+");
    await file.datasync();
  }
}
