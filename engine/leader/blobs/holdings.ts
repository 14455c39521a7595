import { type BlobId, SEALED_CONTENTS } from "../../model/blobs/blob-id.ts";
import { bytesOnDisk } from "../../model/blobs/store-limits.ts";
import { type AttemptId, type NodeId, parseAttemptId, type UnixMillis } from "../../model/ids.ts";
import { BLOB, type BlobRecord } from "../../state/blobs/blob.ts";
import { isReplicated } from "../../state/blobs/blob-index.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { type JobSource, sourceName, sourceOf } from "../../state/jobs/job-source.ts";
import { UPLOAD_LIST } from "../../state/uploads/upload-list.ts";
import { BlobsByAge } from "./blobs-by-age.ts";

/** Reducing a smaller output to the head and tail of both streams would save almost nothing. */
const LARGE_BYTES = 256 * 1024;
/** The owner of an upload that no job names. */
const NO_OWNER = "";

/** What one user stores on a node, oldest first. */
export type UserHoldings = {
  readonly principal: string;
  bytes: number;
  readonly blobs: BlobsByAge;
  readonly sources: Map<string, SourceHoldings>;
};

/** The part of a user's data that one schedule, or no schedule, has produced. */
export type SourceHoldings = {
  readonly source: JobSource;
  bytes: number;
  readonly blobs: BlobsByAge;
  readonly largeOutputs: BlobsByAge;
  readonly artifacts: BlobsByAge;
  readonly runs: Map<UnixMillis, RunHoldings>;
};

/** The data of one scheduled time. */
export type RunHoldings = { readonly at: UnixMillis; bytes: number; readonly blobs: BlobsByAge };

/** Whether trimming leaves the head and tail of this blob. */
export const isLargeOutput = ({ content, sizeBytes }: BlobRecord): boolean =>
  content === "output" && sizeBytes > LARGE_BYTES;

/**
 * The blobs of one node, by user. A full store is trimmed after almost every report, which must not
 * cost a pass over all records. Mutable: its owner calls `update` for each record that changes.
 */
export class Holdings {
  readonly holder: NodeId;
  readonly #users = new Map<string, UserHoldings>();
  readonly #owners = new Map<BlobId, UserHoldings>();
  readonly #sources = new Map<BlobId, SourceHoldings>();
  readonly #runs = new Map<BlobId, RunHoldings>();
  readonly #replicated = new Map<BlobId, BlobRecord>();

  constructor(view: ClusterView, holder: NodeId) {
    this.holder = holder;
    for (const id of view.records(BLOB).keys()) this.update(view, id);
  }

  get bytes(): number {
    return this.#users.values().reduce((sum, { bytes }) => sum + bytes, 0);
  }

  users(): Iterable<Readonly<UserHoldings>> {
    return this.#users.values();
  }

  /** The blobs that object storage or two other nodes are recorded to have. */
  replicated(): Iterable<BlobRecord> {
    return this.#replicated.values();
  }

  owner(id: BlobId): string {
    return this.#owners.get(id)?.principal ?? NO_OWNER;
  }

  runOf(id: BlobId): RunHoldings | undefined {
    return this.#runs.get(id);
  }

  update(view: ClusterView, id: BlobId): void {
    const blob = view.records(BLOB).get(id);
    if (blob?.holders.includes(this.holder)) this.#put(view, blob);
    else this.#remove(id);
  }

  /** An attempt's end, which dates its data, may be reported after that data is recorded. */
  updateAges(view: ClusterView, attemptId: AttemptId): void {
    for (const content of SEALED_CONTENTS) {
      const blob = view.blobs.of(attemptId, content);
      if (blob !== undefined) this.update(view, blob.id);
    }
  }

  /** An upload is recorded before its job is submitted, and that does not change its record. */
  updateOwners(view: ClusterView): void {
    const unowned = [...(this.#users.get(NO_OWNER)?.blobs.values() ?? [])];
    for (const { id } of unowned) this.update(view, id);
  }

  #put(view: ClusterView, blob: BlobRecord): void {
    const { id } = blob;
    const principal = ownerPrincipal(view, blob);
    if (this.owner(id) !== principal) this.#remove(id);
    const user = this.#users.getOrInsertComputed(principal, () => ({
      principal,
      bytes: 0,
      blobs: new BlobsByAge(),
      sources: new Map(),
    }));
    this.#owners.set(id, user);
    const job = jobOfBlob(view, blob);
    const part = this.#sources.get(id) ?? partFor(user, job);
    this.#sources.set(id, part);
    const run = this.#runs.get(id) ?? runFor(part, job);
    if (run !== undefined) this.#runs.set(id, run);
    for (const held of this.#groupsOf(id)) {
      if (!held.blobs.has(id)) held.bytes += bytesOnDisk(blob.sizeBytes);
      held.blobs.put(view, blob);
    }
    if (isLargeOutput(blob)) part.largeOutputs.put(view, blob);
    if (blob.content === "files") part.artifacts.put(view, blob);
    if (isReplicated(blob)) this.#replicated.set(id, blob);
    else this.#replicated.delete(id);
  }

  #groupsOf(id: BlobId): readonly Pick<RunHoldings, "bytes" | "blobs">[] {
    return [this.#owners, this.#sources, this.#runs].flatMap((groups) => groups.get(id) ?? []);
  }

  #remove(id: BlobId): void {
    const user = this.#owners.get(id);
    const part = this.#sources.get(id);
    if (user === undefined || part === undefined) return;
    const run = this.#runs.get(id);
    for (const held of this.#groupsOf(id)) {
      held.bytes -= bytesOnDisk(held.blobs.get(id)?.sizeBytes ?? 0);
      held.blobs.delete(id);
    }
    const indexes = [this.#sources, this.#owners, this.#runs, this.#replicated];
    for (const index of [part.largeOutputs, part.artifacts, ...indexes]) index.delete(id);
    if (run?.blobs.size === 0) part.runs.delete(run.at);
    if (part.blobs.size === 0) user.sources.delete(sourceName(part.source));
    if (user.blobs.size === 0) this.#users.delete(user.principal);
  }
}

/** Undefined for an upload. */
export const jobOfBlob = (view: ClusterView, { attemptId }: BlobRecord): Job | undefined =>
  attemptId === "" ? undefined : view.jobs.get(parseAttemptId(attemptId).jobId);

function ownerPrincipal(view: ClusterView, blob: BlobRecord): string {
  if (blob.attemptId !== "") return jobOfBlob(view, blob)?.principal ?? NO_OWNER;
  const lists = view.index(UPLOAD_LIST).listsWith(blob.id);
  const named = lists.find(({ id }) => view.blobs.hasJob(id)) ?? blob;
  return view.blobs.uploadOwner(named.id) ?? NO_OWNER;
}

function partFor({ sources }: UserHoldings, job: Job | undefined): SourceHoldings {
  const source = job === undefined ? null : sourceOf(job);
  return sources.getOrInsertComputed(sourceName(source), () => ({
    source,
    bytes: 0,
    blobs: new BlobsByAge(),
    largeOutputs: new BlobsByAge(),
    artifacts: new BlobsByAge(),
    runs: new Map<UnixMillis, RunHoldings>(),
  }));
}

function runFor({ source, runs }: SourceHoldings, job: Job | undefined): RunHoldings | undefined {
  const at = job?.scheduled?.at;
  if (source === null || at === undefined) return undefined;
  return runs.getOrInsertComputed(at, () => ({ at, bytes: 0, blobs: new BlobsByAge() }));
}
