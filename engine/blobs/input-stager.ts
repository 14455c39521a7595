import { type BlobId, blobHash } from "../model/blobs/blob-id.ts";
import {
  type BlobLocation,
  blobsOf,
  type Manifest,
  uploadLocations,
  withoutOptional,
} from "../model/blobs/manifest.ts";
import type { Assembled, BlobControl, BlobStore } from "../platform/blob-store.ts";
import type { TaskRequest } from "../platform/task-host.ts";
import type { Timers } from "../platform/timers.ts";
import { hasRun } from "./assemble-inputs.ts";
import type { BlobKeeper } from "./blob-keeper.ts";
import type { BlobSettings } from "./settings.ts";

export type InputStagerOptions = {
  readonly store: BlobStore;
  readonly keeper: BlobKeeper;
  readonly control: Pick<BlobControl, "getInputs">;
  readonly timers: Timers;
  readonly settings: BlobSettings;
};

/** `isSuspect`: the task host failed before the task ran, possibly on a damaged input. */
export type Release = (isSuspect?: boolean) => void;

export type Staged =
  /** Every input is here and verified, and stays until `release` is called. */
  | { readonly kind: "ready"; readonly request: TaskRequest; readonly release: Release }
  /**
   * `missing`: the attempt fails. `unavailable`: it gives up its slot, and the job waits. `unknown`:
   * no server answered.
   */
  | { readonly kind: "missing" | "unavailable" | "unknown"; readonly detail: string };

type Staging = {
  readonly request: TaskRequest;
  readonly done: (staged: Staged) => void;
  /** The holders may have changed since a manifest was made, so a second one is tried. */
  readonly isSecondTry: boolean;
};

/**
 * The task host checks every byte that it unpacks. Hashing an input beforehand only saves an attempt
 * if the copy is damaged, so attempts that follow each other share that pass for a large one.
 */
const LARGE_BYTES = 16 * 1024 * 1024;
const VERIFIED_MILLIS = 60_000;
/** The task host may have a divided upload unpacked already, and then reads none of it. */
const ARCHIVE_VERIFIED_MILLIS = 3_600_000;

/** Gets the inputs of an attempt onto this node: all of them, or it does not start. */
export class InputStager {
  readonly #options: InputStagerOptions;
  readonly #verified = new Set<BlobId>();

  constructor(options: InputStagerOptions) {
    this.#options = options;
  }

  stage(request: TaskRequest, done: Staging["done"]): void {
    this.#request({ request, done, isSecondTry: false });
  }

  #request(staging: Staging): void {
    const { control, timers, settings } = this.#options;
    const { request, done } = staging;
    control.getInputs(request.attemptId, (answer) => {
      if (!answer.ok) done({ kind: "unknown", detail: answer.error.message });
      else if (answer.value.status === "ready") this.#fetch(staging, answer.value.manifest);
      else if (answer.value.status === "pending") {
        timers.after(settings.batchMillis, () => this.#request(staging));
      } else done({ kind: answer.value.status, detail: answer.value.detail });
    });
  }

  #fetch(staging: Staging, manifest: Manifest): void {
    const { store, keeper, timers, settings } = this.#options;
    const { request, done } = staging;
    const blobs = blobsOf(manifest);
    const ids = [...blobs.keys()].map(({ id }) => id);
    const unpin = keeper.inventory.pin(ids);
    const release: Release = (isSuspect = false) => {
      for (const id of isSuspect ? ids : []) {
        this.#verified.delete(id);
        keeper.checker.suspect(id);
      }
      unpin();
      keeper.inventory.checkLater(ids);
    };
    const unverified = [...blobs.keys()].filter(
      ({ id }) => !this.#verified.has(id) || store.sizeOf(id) === null,
    );
    keeper.fetcher.fetch(unverified, request.attemptId, (failures) => {
      this.#noteFetched(unverified, new Set(manifest.archives));
      const usable = withoutOptional(manifest, (id) => staging.isSecondTry && failures.has(id));
      const failed = blobsOf(usable)
        .entries()
        .find(([{ id }]) => failures.has(id));
      if (failed === undefined) {
        this.#assemble({ ...staging, request: withArchives(request, manifest) }, usable, release);
        return;
      }
      release();
      const [blob, name] = failed;
      const detail = `cannot read ${name}: ${failures.get(blob.id)}`;
      if (!staging.isSecondTry) {
        timers.after(settings.retryMillis, () => this.#request({ ...staging, isSecondTry: true }));
      } else if (uploadLocations(manifest).includes(blob) && manifest.uploadFailure) {
        done({ kind: "missing", detail: manifest.uploadFailure });
      } else done({ kind: manifest.isLastTry ? "missing" : "unavailable", detail });
    });
  }

  #noteFetched(blobs: readonly BlobLocation[], archives: ReadonlySet<BlobLocation>): void {
    for (const blob of blobs.filter((one) => archives.has(one) || one.sizeBytes >= LARGE_BYTES)) {
      const millis = archives.has(blob) ? ARCHIVE_VERIFIED_MILLIS : VERIFIED_MILLIS;
      this.#verified.add(blob.id);
      this.#options.timers.after(millis, () => this.#verified.delete(blob.id));
    }
  }

  #assemble({ request, done }: Staging, manifest: Manifest, releaseFetched: Release): void {
    const { store, keeper } = this.#options;
    const { spec } = request;
    if (!manifest.inputs.some(hasRun)) {
      done({ kind: "ready", request, release: releaseFetched });
      return;
    }
    store.assemble(manifest, spec, (assembled) => {
      const ids = assembled.ok ? assembled.value.created.map(({ id }) => id) : [];
      // A check may have removed a blob that was not pinned yet.
      if (!assembled.ok || ids.some((id) => store.sizeOf(id) === null)) {
        releaseFetched();
        const { detail, isPermanent } = assembled.ok ? INTERRUPTED : assembled.error;
        done({ kind: isPermanent || manifest.isLastTry ? "missing" : "unavailable", detail });
        return;
      }
      const unpin = keeper.inventory.pin(ids);
      const release: Release = (isSuspect) => {
        releaseFetched(isSuspect);
        unpin();
        keeper.inventory.checkLater(ids);
      };
      done({ kind: "ready", request: withInputs(request, assembled.value), release });
    });
  }
}

const INTERRUPTED = { detail: "staging its inputs was interrupted", isPermanent: false };

const withArchives = (request: TaskRequest, { archives }: Manifest): TaskRequest =>
  archives ? { ...request, archives: archives.map(({ id }) => blobHash(id)) } : request;

function withInputs(request: TaskRequest, { inputs, env }: Assembled): TaskRequest {
  const spec = { ...request.spec, env: { ...request.spec.env, ...env } };
  if (inputs === null) return { ...request, spec };
  // A task with an upload starts in /work, which is where its inputs are.
  return { ...request, spec: { ...spec, upload: blobHash(inputs) }, inputs };
}
