import { type BlobId, blobHash } from "../../model/blobs/blob-id.ts";
import { type JobId, parseAttemptId, type UnixMillis } from "../../model/ids.ts";
import { LIMITS } from "../../model/limits.ts";
import type { ClusterView } from "../cluster-state.ts";
import { definedUploads, pinnedUploads, uploadsOfRecord } from "../uploads/pinned-uploads.ts";
import { UPLOAD_LIST } from "../uploads/upload-list.ts";
import type { BlobRecord } from "./blob.ts";

/** An archive, or the list of a divided upload. */
type Upload = Pick<BlobRecord, "id" | "sentAt">;

/**
 * The lifetime rule of all job data, at one point in time. Output and files stay until their job is
 * deleted, and an upload while something refers to it. What is not *needed* may be trimmed earlier.
 */
export class BlobLifetime {
  readonly #view: ClusterView;
  readonly #now: UnixMillis;
  readonly #finishing: ReadonlySet<JobId>;
  #pinned: ReadonlySet<string> | null = null;
  #defined: ReadonlySet<string> | null = null;

  /** The jobs in `finishing` count as finished. */
  constructor(view: ClusterView, now: UnixMillis, finishing: ReadonlySet<JobId> = new Set()) {
    this.#finishing = finishing;
    this.#view = view;
    this.#now = now;
  }

  /** Whether a stored job, a schedule, a template or a list names this upload. */
  isReferenced(upload: BlobId): boolean {
    const isListed = !this.#listsWith(upload).next().done;
    return isListed || this.#view.blobs.hasJob(upload) || this.#isPinned(upload);
  }

  isExpired(upload: Upload): boolean {
    return !this.#isNew(upload) && !this.isReferenced(upload.id);
  }

  /** Whether a job that has yet to start, or to finish, may read it. */
  isNeeded(blob: BlobRecord): boolean {
    const { id, content, attemptId } = blob;
    const view = this.#view;
    if (attemptId === "") {
      return this.#isInUse(blob) || this.#listsWith(id).some((list) => this.#isInUse(list));
    }
    const job = content === "files" ? view.jobs.get(parseAttemptId(attemptId).jobId) : undefined;
    return job !== undefined && view.neededBy(job, this.#finishing) !== null;
  }

  #listsWith(archive: BlobId): IteratorObject<Upload> {
    return this.#view.index(UPLOAD_LIST).listsWith(archive);
  }

  #isInUse(upload: Upload): boolean {
    return this.#isNew(upload) || this.#hasUnfinishedJob(upload.id) || this.#isDefined(upload.id);
  }

  #hasUnfinishedJob(upload: BlobId): boolean {
    const { jobs, blobs } = this.#view;
    const finishing = [...this.#finishing].flatMap((id) => jobs.get(id) ?? []);
    const readers = finishing.filter(({ spec }) => uploadsOfRecord(spec).includes(upload));
    return blobs.unfinishedJobCount(upload) > readers.length;
  }

  #isNew({ sentAt }: Upload): boolean {
    return this.#now - sentAt < LIMITS.newUploadMillis;
  }

  /** An earlier definition does not count: a possible undo must not cost the results of jobs. */
  #isDefined(upload: BlobId): boolean {
    this.#defined ??= definedUploads(this.#view);
    return this.#defined.has(blobHash(upload));
  }

  #isPinned(upload: BlobId): boolean {
    this.#pinned ??= pinnedUploads(this.#view, this.#now);
    return this.#pinned.has(blobHash(upload));
  }
}
