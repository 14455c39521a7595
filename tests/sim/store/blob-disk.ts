import { type BlobId, packBlob, uploadBlob } from "../../../engine/model/blobs/blob-id.ts";
import type { StagedInputs } from "../../../engine/model/blobs/manifest.ts";
import type { NodeId } from "../../../engine/model/ids.ts";

/** A blob without its bytes. */
export type SimBlob = {
  readonly id: BlobId;
  readonly sizeBytes: number;
  /** For files: what the program wrote, as `writtenBy` names it. */
  readonly text?: string;
  /** For the list of an attempt's inputs. */
  readonly staged?: StagedInputs;
};

const hash = (text: string): string => Bun.CryptoHasher.hash("sha256", text, "hex");

export const packOf = (text: string): BlobId => packBlob(hash(text));
export const uploadOf = (text: string): BlobId => uploadBlob(hash(text));

/** The store directory of one machine. It survives crashes, because every write is synced. */
export class BlobDisk {
  readonly nodeId: NodeId;
  readonly blobs = new Map<BlobId, SimBlob>();
  /** The copies that no longer match their hash. */
  readonly damaged = new Set<BlobId>();
  /** The blobs that were ever damaged here. Their records may be out of date. */
  readonly onceDamaged = new Set<BlobId>();
  /** Uploads that a user sent to this node less than an hour ago. */
  readonly newUploads = new Set<BlobId>();
  readonly #limitBytes: number;

  constructor(nodeId: NodeId, limitBytes: number) {
    this.nodeId = nodeId;
    this.#limitBytes = limitBytes;
  }

  get excessBytes(): number {
    let bytes = 0;
    for (const { sizeBytes } of this.blobs.values()) bytes += sizeBytes;
    return Math.max(0, bytes - this.#limitBytes);
  }

  intact(id: BlobId): SimBlob | undefined {
    return this.damaged.has(id) ? undefined : this.blobs.get(id);
  }

  write(blob: SimBlob): void {
    this.blobs.set(blob.id, blob);
    this.damaged.delete(blob.id);
  }

  delete(id: BlobId): void {
    this.blobs.delete(id);
    this.damaged.delete(id);
  }

  damage(id: BlobId): void {
    this.damaged.add(id);
    this.onceDamaged.add(id);
  }
}
