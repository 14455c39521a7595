import { formatBytes } from "../lib/text/format-bytes.ts";
import type { BlobId, Holder } from "../model/blobs/blob-id.ts";
import type { BlobLocation, BlobSource } from "../model/blobs/manifest.ts";
import type { AttemptId } from "../model/ids.ts";
import type { KeptBlobs, TransferError } from "../platform/blob-store.ts";
import type { CopyChecker } from "./copy-checker.ts";

type Options = {
  readonly holder: Holder;
  readonly store: KeptBlobs;
  /** The servers that fetch for a worker node what it cannot reach itself. */
  readonly relays: () => readonly BlobSource[];
  readonly checker: Pick<CopyChecker, "verify" | "suspect">;
  /** Called with a blob that this holder should have, but does not. */
  readonly onMissing: (id: BlobId) => void;
  /** Called as the inputs of an attempt arrive, and with null at the end. */
  readonly onProgress: (attemptId: AttemptId, detail: string | null) => void;
};

/** The blobs that could not be fetched, each with the last reason. */
export type Failures = ReadonlyMap<BlobId, string>;

type Waiter = {
  readonly onReceived: (bytes: number) => void;
  readonly onEnd: (failure: string | null) => void;
};
type Step = { readonly source: BlobSource; readonly mayRelay: boolean };
type Download = { readonly blob: BlobLocation; steps: readonly Step[]; failure: string };

/** Gets verified blobs onto this node, trying every source. Concurrent requests share a download. */
export class BlobFetcher {
  readonly #options: Options;
  readonly #waiters = new Map<BlobId, Waiter[]>();

  constructor(options: Options) {
    this.#options = options;
  }

  /** The caller pins the blobs first. `onStored` gets each as soon as it is here. */
  fetch(
    blobs: readonly BlobLocation[],
    attemptId: AttemptId | "",
    done: (failures: Failures) => void,
    onStored?: (id: BlobId) => void,
  ): void {
    const { store, checker } = this.#options;
    const ids = blobs.map(({ id }) => id);
    checker.verify(ids, () => {
      const absent = blobs.filter(({ id }) => store.sizeOf(id) === null);
      for (const { id } of new Set(blobs).difference(new Set(absent))) onStored?.(id);
      this.#download(absent, attemptId, done, onStored);
    });
  }

  #download(...[blobs, attemptId, done, onStored]: Parameters<BlobFetcher["fetch"]>): void {
    const failures = new Map<BlobId, string>();
    let left = blobs.length;
    if (left === 0) done(failures);
    const total = formatBytes(blobs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0));
    let receivedBytes = 0;
    const downloads: Download[] = [];
    for (const blob of blobs) {
      const waiters = this.#waiters.get(blob.id) ?? [];
      if (waiters.length === 0) downloads.push(this.#plan(blob));
      this.#waiters.set(blob.id, waiters);
      let countedBytes = 0;
      const onReceived = (bytes: number): void => {
        receivedBytes += bytes - countedBytes;
        countedBytes = bytes;
        const detail = `fetching its files: ${formatBytes(receivedBytes)} of ${total}`;
        if (attemptId !== "") this.#options.onProgress(attemptId, left === 0 ? null : detail);
      };
      const onEnd = (failure: string | null): void => {
        if (failure !== null) failures.set(blob.id, failure);
        else onStored?.(blob.id);
        left -= 1;
        onReceived(failure === null ? blob.sizeBytes : 0);
        if (left === 0) done(failures);
      };
      waiters.push({ onReceived, onEnd });
    }
    this.#advance(downloads, attemptId);
  }

  #plan(blob: BlobLocation): Download {
    const { holder, relays, onMissing } = this.#options;
    const others = blob.sources.filter(({ nodeId }) => nodeId !== holder);
    if (blob.sizeBytes > 0 && others.length < blob.sources.length) onMissing(blob.id);
    const direct = others.map((source) => ({ source, mayRelay: false }));
    const relayed = relays().map((source) => ({ source, mayRelay: true }));
    return { blob, steps: [...direct, ...relayed], failure: "no other node has a copy" };
  }

  /** Asks the next source of each blob, all sources at once. */
  #advance(downloads: readonly Download[], attemptId: AttemptId | ""): void {
    const { store } = this.#options;
    const keyOf = ({ steps: [next] }: Download): string =>
      next === undefined ? "" : `${next.source.nodeId} ${next.mayRelay}`;
    for (const group of Map.groupBy(downloads, keyOf).values()) {
      const step = group[0]?.steps[0];
      if (step === undefined) {
        for (const { blob, failure } of group) this.#finish(blob.id, failure);
        continue;
      }
      const blobs = group.map(({ blob: { id, sizeBytes } }) => ({ id, sizeBytes }));
      const isBackground = (id: BlobId): boolean =>
        attemptId === "" && this.#waiters.get(id)?.length === 1;
      const onReceived = (id: BlobId, bytes: number): void => {
        for (const waiter of this.#waiters.get(id) ?? []) waiter.onReceived(bytes);
      };
      store.receive({ ...step, blobs, attemptId, isBackground, onReceived }, (received) => {
        if (!received.ok) this.#noteFailure(group, step, received.error);
        const missing = new Set(group.filter(({ blob }) => store.sizeOf(blob.id) === null));
        for (const download of group) {
          if (!missing.has(download)) this.#finish(download.blob.id, null);
          download.steps = download.steps.slice(1);
        }
        this.#advance([...missing], attemptId);
      });
    }
  }

  #noteFailure(downloads: readonly Download[], step: Step, error: TransferError): void {
    const badCopies = new Set(error.badCopies);
    for (const download of downloads) {
      const { blob } = download;
      download.failure = error.detail;
      if (!badCopies.has(blob.id)) continue;
      // A relay does not reveal which holder it read.
      const sources = step.mayRelay ? [step.source, ...blob.sources] : [step.source];
      for (const { nodeId } of sources) this.#options.checker.suspect(blob.id, nodeId);
    }
  }

  #finish(id: BlobId, failure: string | null): void {
    const waiters = this.#waiters.get(id) ?? [];
    this.#waiters.delete(id);
    for (const waiter of waiters) waiter.onEnd(failure);
  }
}
