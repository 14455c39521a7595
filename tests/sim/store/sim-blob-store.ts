import { err, ok, type Result } from "../../../engine/lib/result.ts";
import type { BlobId, Holder } from "../../../engine/model/blobs/blob-id.ts";
import type { SealedBlob } from "../../../engine/model/blobs/blob-sync.ts";
import { type Input, isUnpacked } from "../../../engine/model/blobs/manifest.ts";
import type { AttemptId } from "../../../engine/model/ids.ts";
import { resultVariable } from "../../../engine/model/jobs/variable-name.ts";
import type { BlobStore } from "../../../engine/platform/blob-store.ts";
import type { Done } from "../../../engine/platform/completion.ts";
import type { SimTask } from "../node/sim-task.ts";
import type { SimProcess } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { type BlobDisk, EXCERPT_BYTES, packOf } from "./blob-disk.ts";
import { taskBlobs } from "./task-data.ts";

export type SimBlobStoreOptions = {
  readonly disk: BlobDisk;
  readonly process: SimProcess;
  readonly random: SimRandom;
  readonly taskOf: (attemptId: AttemptId) => SimTask | undefined;
  /** Runs `read` at the source, and its result back here, unless the network loses either. */
  readonly visit: (
    source: Holder,
    read: (disk: BlobDisk) => () => void,
    ids: readonly BlobId[],
  ) => void;
  readonly onRemove: (id: BlobId) => void;
  /** A read has met a damaged or missing copy on this disk. */
  readonly onBadCopy: (disk: BlobDisk, id: BlobId) => void;
};

type Args<Method extends "list" | "seal" | "excerpt" | "receive" | "verify" | "assemble"> =
  Parameters<BlobStore[Method]>;

const TRANSFER_TIMEOUT_MILLIS = 500;
const PAGE_BLOBS = 4;
const WRITE_ERROR_CHANCE = 0.03;
const TRANSFER_DAMAGE_CHANCE = 0.03;
const SLOW_CHANCE = 0.05;

/** The port `BlobStore` for one life of an agent. Each effect precedes its completion by a turn. */
export class SimBlobStore implements BlobStore {
  readonly #options: SimBlobStoreOptions;
  readonly #disk: BlobDisk;

  constructor(options: SimBlobStoreOptions) {
    this.#options = options;
    this.#disk = options.disk;
    this.#disk.verified.clear();
  }

  get excessBytes(): number {
    return this.#disk.excessBytes;
  }

  sizeOf(id: BlobId): number | null {
    return this.#disk.blobs.get(id)?.sizeBytes ?? null;
  }

  remove(id: BlobId): boolean {
    if (this.#disk.newUploads.has(id)) return false;
    if (this.#disk.blobs.has(id)) this.#options.onRemove(id);
    this.#disk.delete(id);
    return true;
  }

  list(...[cursor, done]: Args<"list">): void {
    this.#later(done, () => {
      const rest = [...this.#disk.blobs.keys()].filter((id) => id > cursor).sort();
      const blobs = rest
        .slice(0, PAGE_BLOBS)
        .map((id) => ({ id, sizeBytes: this.sizeOf(id) ?? 0 }));
      return ok({ blobs, next: rest.length > PAGE_BLOBS ? (blobs.at(-1)?.id ?? null) : null });
    });
  }

  seal(...[{ attemptId }, done, onProgress]: Args<"seal">): void {
    onProgress?.();
    this.#later(done, () => {
      const task = this.#options.taskOf(attemptId);
      const left = task === undefined ? [] : taskBlobs(task);
      for (const blob of left) {
        if (this.#options.random.chance(WRITE_ERROR_CHANCE)) return err("no space left on device");
        if (blob.sizeBytes > 0) this.#disk.write(blob);
      }
      return ok(left.map(({ id, sizeBytes, content }) => ({ id, sizeBytes, content })));
    });
  }

  excerpt(...[id, attemptId, done]: Args<"excerpt">): void {
    this.#later<SealedBlob, string>(done, () => {
      if (this.#disk.intact(id) === undefined) return err("the output cannot be read");
      const blob = { id: packOf(`${attemptId} excerpt`), sizeBytes: EXCERPT_BYTES };
      this.#disk.write(blob);
      return ok({ ...blob, content: "excerpt" });
    });
  }

  receive(...[{ source, blobs, onReceived }, done]: Args<"receive">): void {
    const { process, random, visit } = this.#options;
    let isFinished = false;
    const cancel = process.after(TRANSFER_TIMEOUT_MILLIS, () => {
      isFinished = true;
      done(err({ detail: `${source.nodeId} is not responding`, badCopies: [] }));
    });
    const readAtSource = (other: BlobDisk) => {
      const read = blobs.flatMap(({ id }) => other.intact(id) ?? []);
      const bad = blobs.filter(({ id }) => other.onceDamaged.has(id) && !other.intact(id));
      return () => {
        if (isFinished) return;
        cancel();
        for (const { id, sizeBytes } of read) onReceived?.(id, sizeBytes);
        for (const { id } of bad) this.#options.onBadCopy(other, id);
        this.#later(done, () => {
          const intact = read.filter(() => !random.chance(TRANSFER_DAMAGE_CHANCE));
          for (const blob of intact) this.#disk.write(blob);
          if (intact.length === blobs.length) return ok(undefined);
          const badCopies = blobs.map(({ id }) => id).filter((id) => this.sizeOf(id) === null);
          return err({ detail: "it is missing or damaged", badCopies });
        });
      };
    };
    visit(
      source.nodeId,
      readAtSource,
      blobs.map(({ id }) => id),
    );
  }

  verify(...[ids, done]: Args<"verify">): void {
    this.#later(done, () => {
      const damaged = ids.filter((id) => this.#disk.blobs.has(id) && !this.#disk.intact(id));
      for (const id of ids) this.#disk.verified.add(id);
      for (const id of damaged) {
        this.#options.onBadCopy(this.#disk, id);
        this.#disk.delete(id);
      }
      return ok({ damaged, unreadable: [] });
    });
  }

  /** Trusts the manifest, so that the checker sees what the code above the port lets through. */
  assemble(...[{ upload, inputs }, , done]: Args<"assemble">): void {
    this.#later(done, () => {
      const parts = inputs
        .filter(isUnpacked)
        .flatMap((input) => input.parts)
        .flatMap(({ directory, files }) => (files === null ? [] : { directory, files: files.id }));
      const staged = { upload: upload?.id ?? null, parts };
      const list = { id: packOf(JSON.stringify(staged)), sizeBytes: 50 };
      this.#disk.write({ ...list, staged });
      return ok({ inputs: list.id, env: this.#results(inputs), created: [list] });
    });
  }

  #results(inputs: readonly Input[]): Record<string, string> {
    const env: Record<string, string> = {};
    for (const { directory, parts, isList } of inputs) {
      const values = parts.map(({ files, result }) => {
        const origin = files && result !== "" ? this.#disk.blobs.get(files.id)?.origin : undefined;
        return origin?.isComplete ? origin.jobId : null;
      });
      const value = isList ? values : values[0];
      if (value) env[resultVariable(directory)] = JSON.stringify(value);
    }
    return env;
  }

  #later<T, E>(done: Done<T, E>, work: () => Result<T, E>): void {
    const { process, random } = this.#options;
    process.after(random.between(0.1, random.chance(SLOW_CHANCE) ? 200 : 5), () => {
      const result = work();
      process.after(random.between(0.1, 3), () => done(result));
    });
  }
}
