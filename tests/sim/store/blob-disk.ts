import { type BlobId, packBlob, uploadBlob } from "../../../engine/model/blobs/blob-id.ts";
import type { StoreSpace } from "../../../engine/model/blobs/blob-sync.ts";
import type { StagedInputs } from "../../../engine/model/blobs/manifest.ts";
import { bytesOnDisk } from "../../../engine/model/blobs/store-limits.ts";
import type { JobId, NodeId } from "../../../engine/model/ids.ts";
import type { ScrubLog, ScrubPosition } from "../../../engine/platform/blob-store.ts";
import type { TaskRequest } from "../../../engine/platform/task-host.ts";

/** A blob without its bytes. */
export type SimBlob = {
  readonly id: BlobId;
  readonly sizeBytes: number;
  /** For files: the job that wrote them, and whether its program succeeded. Its result is its id. */
  readonly origin?: { readonly jobId: JobId; readonly isComplete: boolean };
  /** For the list of an attempt's inputs. */
  readonly staged?: StagedInputs;
};

/** The head and tail of one stream. */
export const EXCERPT_BYTES = 128 * 1024;

const hash = (text: string): string => Bun.CryptoHasher.hash("sha256", text, "hex");

export const packOf = (text: string): BlobId => packBlob(hash(text));
const uploadOf = (text: string): BlobId => uploadBlob(hash(text));

export const WHOLE_UPLOAD = uploadOf("directory");
export const DIVIDED_UPLOAD = uploadOf("list");
const ARCHIVES = ["data", "scripts"].map(uploadOf);

/** The archives that the user has sent for an upload. The checkers do not trust the state's list. */
export const sentArchives = (upload: BlobId): readonly BlobId[] =>
  upload === DIVIDED_UPLOAD ? ARCHIVES : [upload];

/** The store directory of one machine. It survives crashes, because every write is synced. */
export class BlobDisk {
  readonly nodeId: NodeId;
  readonly blobs = new Map<BlobId, SimBlob>();
  /** The copies that no longer match their hash. */
  readonly damaged = new Set<BlobId>();
  /** The blobs that were ever damaged here. Their records may be out of date. */
  readonly onceDamaged = new Set<BlobId>();
  /** The blobs that the agent has had verified in its current life. A bad copy was removed then. */
  readonly verified = new Set<BlobId>();
  /** Uploads that a user sent to this node less than an hour ago. */
  readonly newUploads = new Set<BlobId>();
  readonly limitBytes: number;
  #scrubPosition: ScrubPosition | null = null;

  constructor(nodeId: NodeId, limitBytes: number) {
    this.nodeId = nodeId;
    this.limitBytes = limitBytes;
  }

  get usedBytes(): number {
    let bytes = 0;
    for (const { sizeBytes } of this.blobs.values()) bytes += bytesOnDisk(sizeBytes);
    return bytes;
  }

  get excessBytes(): number {
    return Math.max(0, this.usedBytes - this.limitBytes);
  }

  /** The disk itself never fills up. */
  space(): StoreSpace {
    const { usedBytes, limitBytes } = this;
    const spareBytes = Math.max(0, limitBytes - usedBytes);
    return { usedBytes, spareBytes, lackingDiskBytes: 0, limitBytes };
  }

  scrubLog(): ScrubLog {
    const save = (position: ScrubPosition): void => {
      this.#scrubPosition = position;
    };
    return { load: () => this.#scrubPosition, save };
  }

  intact(id: BlobId): SimBlob | undefined {
    return this.damaged.has(id) ? undefined : this.blobs.get(id);
  }

  /** Whether a fault has struck a blob that this task starts with since it was verified. */
  hasDamagedInput({ inputs, spec, archives = [] }: TaskRequest): boolean {
    const first = inputs ?? uploadBlob(spec.upload);
    const { upload = null, parts = [] } = this.intact(first)?.staged ?? {};
    const uploads = [...(upload === null ? [] : [upload]), ...archives.map(uploadBlob)];
    return [first, ...uploads, ...parts.map(({ files }) => files)].some(
      (id) => this.verified.has(id) && this.onceDamaged.has(id) && this.intact(id) === undefined,
    );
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
    if (this.blobs.has(id)) this.damaged.add(id);
    this.onceDamaged.add(id);
  }

  /** The file disappears, and the node does not know. */
  lose(id: BlobId): void {
    this.delete(id);
    this.onceDamaged.add(id);
  }
}
