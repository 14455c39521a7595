import { addCount } from "../../lib/collections/add-count.ts";
import {
  type BlobId,
  type Holder,
  OBJECT_STORE,
  type SealedContent,
} from "../../model/blobs/blob-id.ts";
import type { AttemptId } from "../../model/ids.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import type { StoredJob } from "../store/state-store.ts";
import { uploadsOfRecord } from "../uploads/pinned-uploads.ts";
import type { BlobRecord } from "./blob.ts";

/** Whether each node that holds the blob shares it with object storage or two other nodes. */
export const isReplicated = ({ holders }: BlobRecord): boolean =>
  holders.length > 2 || holders.includes(OBJECT_STORE);

/** Which blobs belong to which attempt, holder and jobs. Derived and mutable; owned by the store. */
export class BlobIndex {
  readonly #sealed: Readonly<Record<SealedContent, Map<string, BlobRecord>>> = {
    output: new Map(),
    excerpt: new Map(),
    files: new Map(),
  };
  readonly #uploads = new Map<BlobId, BlobRecord>();
  readonly #heldCounts = new Map<Holder, number>();
  readonly #replicatedCounts = new Map<Holder, number>();
  readonly #keptJobs = new Map<BlobId, number>();
  readonly #unfinishedJobs = new Map<BlobId, number>();
  readonly #uploadOwners = new Map<BlobId, string>();
  readonly #onFiles: (attemptId: AttemptId, isStored: boolean) => void;

  /** `onFiles` is called when the record of an attempt's artifacts is added or deleted. */
  constructor(onFiles: (attemptId: AttemptId, isStored: boolean) => void) {
    this.#onFiles = onFiles;
  }

  of(attemptId: AttemptId, content: SealedContent): BlobRecord | undefined {
    return this.#sealed[content].get(attemptId);
  }

  uploads(): Iterable<BlobRecord> {
    return this.#uploads.values();
  }

  heldCount(holder: Holder): number {
    return this.#heldCounts.get(holder) ?? 0;
  }

  replicatedCount(holder: Holder): number {
    return this.#replicatedCounts.get(holder) ?? 0;
  }

  /** Whether a stored job names this upload. */
  hasJob(upload: BlobId): boolean {
    return this.#keptJobs.has(upload);
  }

  unfinishedJobCount(upload: BlobId): number {
    return this.#unfinishedJobs.get(upload) ?? 0;
  }

  /** One of the users whose jobs have named this upload. Nodes may differ, so `apply` must not use it. */
  uploadOwner(upload: BlobId): string | undefined {
    return this.#uploadOwners.get(upload);
  }

  /** Null stands for a record that is new, or deleted. */
  note(before: BlobRecord | null, after: BlobRecord | null): void {
    if (before !== null) this.#countCopies(before, -1);
    if (after !== null) this.#countCopies(after, 1);
    if (after !== null) this.#tableOf(after).set(after.attemptId || after.id, after);
    else if (before !== null) this.#tableOf(before).delete(before.attemptId || before.id);
    const blob = before === null ? after : after === null && before;
    if (blob && blob.content === "files")
      this.#onFiles(blob.attemptId as AttemptId, after !== null);
  }

  noteJob(before: StoredJob | null, after: StoredJob | null): void {
    if (before?.spec.hasUploads) this.#countJob(before, -1);
    if (after?.spec.hasUploads) this.#countJob(after, 1);
  }

  #countCopies(blob: BlobRecord, by: 1 | -1): void {
    for (const holder of blob.holders) {
      addCount(this.#heldCounts, holder, by);
      if (isReplicated(blob)) addCount(this.#replicatedCounts, holder, by);
    }
  }

  #countJob(job: StoredJob, by: 1 | -1): void {
    for (const id of uploadsOfRecord(job.spec)) {
      addCount(this.#keptJobs, id, by);
      if (by === 1) this.#uploadOwners.set(id, job.principal);
      else if (!this.#keptJobs.has(id)) this.#uploadOwners.delete(id);
      if (!isJobFinished(job)) addCount(this.#unfinishedJobs, id, by);
    }
  }

  #tableOf({ content }: BlobRecord): Map<string, BlobRecord> {
    return content === "upload" ? this.#uploads : this.#sealed[content];
  }
}
