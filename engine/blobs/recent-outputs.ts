import type { AttemptId } from "../model/ids.ts";
import { BLOCK_BYTES } from "./formats/pack.ts";

/** Of all packs, with an estimate of what each costs beyond its bytes. */
const BYTES_MAX = 1024 * 1024;
const OVERHEAD_BYTES = 200;

/**
 * The packs of the latest small outputs, by attempt. A server can read them before it knows their
 * hashes, so a client that follows an array does not wait for this node's next report.
 */
export class RecentOutputs {
  /** Oldest first. */
  readonly #packs = new Map<AttemptId, Buffer>();
  #bytes = 0;

  get(attemptId: AttemptId): Buffer | undefined {
    return this.#packs.get(attemptId);
  }

  /** Passes a pack through, and keeps it if it has only one block. */
  async *record(attemptId: AttemptId, pack: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const chunks: Uint8Array[] = [];
    let sizeBytes = 0;
    for await (const chunk of pack) {
      sizeBytes += chunk.length;
      if (sizeBytes <= BLOCK_BYTES) chunks.push(chunk);
      yield chunk;
    }
    if (sizeBytes <= BLOCK_BYTES) this.#add(attemptId, Buffer.concat(chunks));
  }

  delete(attemptId: AttemptId): void {
    const pack = this.#packs.get(attemptId);
    if (pack !== undefined) this.#bytes -= pack.length + OVERHEAD_BYTES;
    this.#packs.delete(attemptId);
  }

  #add(attemptId: AttemptId, pack: Buffer): void {
    this.delete(attemptId);
    this.#packs.set(attemptId, pack);
    this.#bytes += pack.length + OVERHEAD_BYTES;
    for (const oldest of this.#packs.keys()) {
      if (this.#bytes <= BYTES_MAX) return;
      this.delete(oldest);
    }
  }
}
