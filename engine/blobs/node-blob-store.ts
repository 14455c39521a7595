import { err, ok } from "../lib/result.ts";
import { type BlobId, hashOf, packBlob } from "../model/blobs/blob-id.ts";
import type { SealedBlob } from "../model/blobs/blob-sync.ts";
import { READ_BYTES_MAX } from "../model/blobs/store-limits.ts";
import type { ArtifactReader } from "../platform/artifact-reader.ts";
import type { BlobStore } from "../platform/blob-store.ts";
import type { Clock } from "../platform/clock.ts";
import type { Done } from "../platform/completion.ts";
import type { TaskStatus } from "../platform/task-host.ts";
import { assembleInputs, PermanentError } from "./assemble-inputs.ts";
import { excerptOf, packOutput } from "./formats/output-pack.ts";
import { type BlobAccess, openPack } from "./open-pack.ts";
import { receiveBlobs } from "./receive-blobs.ts";

/** The elements of an array share their inputs, which are not hashed again for each. */
const VERIFIED_MILLIS = 10 * 60_000;
const VERIFIED_MAX = 100_000;

type Options = BlobAccess & {
  readonly tasks: ArtifactReader;
  readonly clock: Clock;
  /** Removes a blob even if it is a new upload. */
  readonly discard: (id: BlobId) => void;
};

type Args<Method extends "list" | "seal" | "excerpt" | "receive" | "verify" | "assemble"> =
  Parameters<BlobStore[Method]>;

/** The store of one node: its files, its task host's finished tasks, and links to other holders. */
export class NodeBlobStore implements BlobStore {
  readonly #options: Options;
  readonly #verified = new Map<BlobId, { atMillis: number; isIntact: Promise<boolean> }>();

  constructor(options: Options) {
    this.#options = options;
  }

  get excessBytes(): number {
    return this.#options.bytes.excessBytes;
  }

  sizeOf(id: BlobId): number | null {
    return this.#options.bytes.sizeOf(id);
  }

  remove(id: BlobId): boolean {
    return this.#options.bytes.remove(id);
  }

  list(...[cursor, done]: Args<"list">): void {
    complete(this.#options.bytes.page(cursor), done);
  }

  seal(...[task, done]: Args<"seal">): void {
    complete(this.#seal(task), done);
  }

  excerpt(...[id, attemptId, done]: Args<"excerpt">): void {
    const pack = openPack(this.#options, { id, sizeBytes: this.sizeOf(id) ?? 0, sources: [] });
    const writing = this.#options.bytes.write(packOutput(`${attemptId}~`, excerptOf(pack)), "pack");
    complete(
      writing.then((blob): SealedBlob => ({ ...blob, content: "excerpt" })),
      done,
    );
  }

  receive(...[transfer, done]: Args<"receive">): void {
    void receiveBlobs(this.#options, transfer).then((failure) => {
      for (const { id } of transfer.blobs) this.#verified.delete(id);
      done(failure === null ? ok(undefined) : err(failure));
    });
  }

  verify(...[ids, done]: Args<"verify">): void {
    const findDamaged = async (): Promise<readonly BlobId[]> => {
      const damaged: BlobId[] = [];
      for (const id of ids) if (!(await this.#isIntact(id))) damaged.push(id);
      return damaged;
    };
    void findDamaged().then((damaged) => done(ok(damaged)));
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

  /** Makes the next `verify` read the blob again. */
  distrust(id: BlobId): void {
    this.#verified.delete(id);
  }

  async #seal(task: TaskStatus): Promise<readonly SealedBlob[]> {
    const { bytes, tasks } = this.#options;
    const { attemptId, stdoutBytes, stderrBytes } = task;
    const blobs: SealedBlob[] = [];
    if (stdoutBytes + stderrBytes > 0) {
      const output = packOutput(attemptId, tasks.readFinishedOutput(task));
      blobs.push({ ...(await bytes.write(output, "pack")), content: "output" });
    }
    const count = await tasks.countArtifacts(attemptId);
    if (count === null) return blobs;
    if (count === 0) {
      const id = packBlob(Bun.CryptoHasher.hash("sha256", attemptId, "hex"));
      return [...blobs, { id, sizeBytes: 0, content: "files" }];
    }
    const files = await bytes.link(await tasks.packArtifacts(attemptId));
    return [...blobs, { ...files, content: "files" }];
  }

  #isIntact(id: BlobId): Promise<boolean> {
    const atMillis = this.#options.clock.monotonicMillis();
    const known = this.#verified.get(id);
    if (known !== undefined && atMillis - known.atMillis < VERIFIED_MILLIS) return known.isIntact;
    if (this.#verified.size >= VERIFIED_MAX) this.#verified.clear();
    const hashing = this.#hash(id).catch(() => "");
    const isIntact = hashing.then((hash) => {
      if (hash === hashOf(id)) return true;
      this.#options.discard(id);
      this.#verified.delete(id);
      return false;
    });
    this.#verified.set(id, { atMillis, isIntact });
    return isIntact;
  }

  async #hash(id: BlobId): Promise<string> {
    const hasher = new Bun.CryptoHasher("sha256");
    for (let offset = 0; ; offset += READ_BYTES_MAX) {
      const slice = await this.#options.bytes.read({ id, offset, length: READ_BYTES_MAX });
      if (slice === null) return "";
      hasher.update(slice.data);
      if (offset + READ_BYTES_MAX >= slice.sizeBytes) return hasher.digest("hex");
    }
  }
}

function complete<T>(work: Promise<T>, done: Done<T, string>): void {
  work.then(
    (value) => done(ok(value)),
    (error: unknown) => done(err(error instanceof Error ? error.message : String(error))),
  );
}
