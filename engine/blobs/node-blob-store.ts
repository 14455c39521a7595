import { createHmac, randomBytes } from "node:crypto";
import { err, ok } from "../lib/result.ts";
import { BadCopyError } from "../model/blobs/bad-copy-error.ts";
import { type BlobId, isUpload, packBlob } from "../model/blobs/blob-id.ts";
import type { SealedBlob, StoredBlob } from "../model/blobs/blob-sync.ts";
import { omissionNote } from "../model/blobs/omitted-artifacts.ts";
import type { ArtifactReader } from "../platform/artifact-reader.ts";
import type { BlobBytes, BlobStore, SealOutcome, Verified } from "../platform/blob-store.ts";
import type { Done } from "../platform/completion.ts";
import type { Logger } from "../platform/logger.ts";
import type { TaskStatus } from "../platform/task-host.ts";
import { assembleInputs, PermanentError } from "./assemble-inputs.ts";
import type { Download } from "./download.ts";
import { packFiles } from "./formats/files-pack.ts";
import { excerptOf, packOutput } from "./formats/output-pack.ts";
import { type BlobAccess, openPack } from "./open-pack.ts";
import { receiveBlobs } from "./receive-blobs.ts";
import { RecentOutputs } from "./recent-outputs.ts";
import { type CopyState, verifyCopy } from "./verify-copy.ts";

/** Copying so few bytes of artifacts is cheaper than moving them, and gives the same pack. */
const COPIED_BYTES_MAX = 16 * 1024;

type Options = BlobAccess & {
  readonly tasks: ArtifactReader;
  readonly logger?: Logger;
  /** The secret of a personal worker, which makes the hashes of its packs unpredictable. */
  readonly packKey?: string | undefined;
  /** Removes a blob even if it is a new upload. */
  readonly discard: (id: BlobId) => void;
};

type Args<Method extends "list" | "seal" | "excerpt" | "receive" | "verify" | "assemble"> =
  Parameters<BlobStore[Method]>;

/** The store of one node: its files, its task host's finished tasks, and links to other holders. */
export class NodeBlobStore implements BlobStore {
  readonly recentOutputs = new RecentOutputs();
  readonly #options: Options;
  /** Attempts that start together share one read. An earlier result is never trusted. */
  readonly #verifying = new Map<BlobId, Promise<CopyState | "partly-readable">>();
  readonly #suspended = new Map<BlobId, Download>();
  readonly #unreadable = new Set<BlobId>();
  readonly #partlyReadable = new Set<BlobId>();

  constructor(options: Options) {
    this.#options = options;
  }

  get excessBytes(): number {
    return this.#options.bytes.excessBytes;
  }

  get partlyReadable(): ReadonlySet<BlobId> {
    return this.#partlyReadable;
  }

  sizeOf(id: BlobId): number | null {
    const isUnusable = this.#unreadable.has(id) || this.#partlyReadable.has(id);
    return isUnusable ? null : this.#options.bytes.sizeOf(id);
  }

  remove(id: BlobId): boolean {
    this.#partlyReadable.delete(id);
    return this.#options.bytes.remove(id);
  }

  list(...[cursor, done]: Args<"list">): void {
    complete(this.#options.bytes.page(cursor), done);
  }

  seal(...[task, done, onProgress]: Args<"seal">): void {
    complete(this.#seal(task, onProgress), done);
  }

  excerpt(...[id, attemptId, done]: Args<"excerpt">): void {
    const pack = openPack(this.#options, { id, sizeBytes: this.sizeOf(id) ?? 0, sources: [] });
    const writing = this.#options.bytes.write(
      packOutput(this.#packOwner(`${attemptId}~`), excerptOf(pack)),
      "pack",
    );
    complete(
      writing.then((blob): SealedBlob => ({ ...blob, content: "excerpt" })),
      done,
    );
  }

  receive(...[transfer, done]: Args<"receive">): void {
    const { bytes, link, logger } = this.#options;
    const write: BlobBytes["write"] = async (chunks, expected) => {
      // Inputs need files of their own.
      const blob = await bytes.write(chunks, expected, transfer.attemptId ? undefined : "now");
      this.#unreadable.delete(blob.id);
      this.#partlyReadable.delete(blob.id);
      return blob;
    };
    const requireSpace = bytes.requireSpace.bind(bytes);
    const ports = { bytes: { write }, requireSpace, link, logger, suspended: this.#suspended };
    void receiveBlobs(ports, transfer).then((failure) =>
      done(failure === null ? ok(undefined) : err(failure)),
    );
  }

  verify(...[ids, done]: Args<"verify">): void {
    void this.#verifyAll(ids).then((verified) => done(ok(verified)));
  }

  assemble(...[manifest, spec, done]: Args<"assemble">): void {
    const { bytes } = this.#options;
    const open = (files: Parameters<typeof openPack>[1]) =>
      openPack(this.#options, { ...files, sources: [] });
    assembleInputs({ bytes, open, spec }, manifest).then(
      (assembled) => done(ok(assembled)),
      (error: Error) =>
        done(err({ detail: error.message, isPermanent: error instanceof PermanentError })),
    );
  }

  async #seal(task: TaskStatus, onProgress?: () => void): Promise<readonly SealOutcome[]> {
    const { bytes, tasks } = this.#options;
    const { attemptId, stdoutBytes, stderrBytes } = task;
    const blobs: SealOutcome[] = [];
    if (stdoutBytes + stderrBytes > 0) {
      const pack = packOutput(this.#packOwner(attemptId), tasks.readFinishedOutput(task));
      const output = this.recentOutputs.record(attemptId, pack);
      const blob = await bytes.write(output, "pack", task.hasArtifacts ? "now" : "soon");
      blobs.push({ ...blob, content: "output" });
    }
    try {
      const files = await this.#sealFiles(task, onProgress);
      return files === null ? blobs : [...blobs, { ...files, content: "files" }];
    } catch (error) {
      if (!(error instanceof BadCopyError)) throw error;
      // Any size but 0, which means that the task left no files.
      const lost = { id: placeholderId(), sizeBytes: 1, damage: error.message };
      return [...blobs, { ...lost, content: "files" }];
    }
  }

  /** Null if the task host had none to collect. */
  async #sealFiles(
    { attemptId, hasArtifacts, smallOutput, detail }: TaskStatus,
    onProgress?: () => void,
  ): Promise<StoredBlob | null> {
    const { bytes, tasks } = this.#options;
    const sizes = smallOutput ? null : await tasks.artifactSizes(attemptId);
    if (sizes === null && hasArtifacts) {
      throw new BadCopyError("the index of the artifacts is missing");
    }
    if (sizes === null && omissionNote(detail) === null) return null;
    // A drain waits for this record, also if a full disk has left no space for an index.
    if (sizes === null || sizes.length === 0) return { id: placeholderId(), sizeBytes: 0 };
    const isSmall = sizes.reduce((sum, size) => sum + size) <= COPIED_BYTES_MAX;
    const all = { attemptId, path: "", list: false };
    const owner = this.#packOwner(attemptId);
    return isSmall
      ? bytes.write(packFiles(owner, tasks.readArtifacts(all)), "pack", "now")
      : bytes.link(await tasks.packArtifacts(attemptId, owner, onProgress), onProgress);
  }

  /** Of two personal workers that report one hash, the cluster can only believe the first. */
  #packOwner(name: string): string {
    const { packKey } = this.#options;
    if (packKey === undefined) return name;
    return createHmac("sha256", packKey).update(name).digest().toString("base64url", 0, 16);
  }

  async #verifyAll(ids: readonly BlobId[]): Promise<Verified> {
    const [damaged, unreadable]: [BlobId[], BlobId[]] = [[], []];
    for (const id of ids) {
      const verifying = this.#verifying.get(id) ?? this.#verify(id);
      this.#verifying.set(id, verifying);
      const state = await verifying;
      if (state === "damaged") damaged.push(id);
      if (state === "unreadable") unreadable.push(id);
    }
    return { damaged, unreadable };
  }

  async #verify(id: BlobId): Promise<CopyState | "partly-readable"> {
    const found = await verifyCopy(this.#options.bytes, id);
    const state = found === "damaged" && (await this.#hasIndex(id)) ? "partly-readable" : found;
    this.#verifying.delete(id);
    if (state === "damaged") this.#options.discard(id);
    if (state === "unreadable") this.#unreadable.add(id);
    else this.#unreadable.delete(id);
    if (state === "partly-readable") this.#partlyReadable.add(id);
    else this.#partlyReadable.delete(id);
    return state;
  }

  /** Without its index, nothing in a pack can be found. */
  async #hasIndex(id: BlobId): Promise<boolean> {
    if (isUpload(id)) return false;
    const location = { id, sizeBytes: this.#options.bytes.sizeOf(id) ?? 0, sources: [] };
    const pack = openPack({ ...this.#options, onBadCopy: () => {} }, location);
    return (await pack.index().catch(() => null)) !== null;
  }
}

/** The id of a blob that is recorded but never stored. Random, so no other node can claim it first. */
const placeholderId = (): BlobId => packBlob(randomBytes(32).toString("hex"));

function complete<T>(work: Promise<T>, done: Done<T, string>): void {
  work.then(
    (value) => done(ok(value)),
    (error: unknown) => done(err(error instanceof Error ? error.message : String(error))),
  );
}
