import { err, ok, type Result } from "../../lib/result.ts";
import type { Clock } from "../../platform/clock.ts";
import type { StorageError } from "../../platform/log-store.ts";
import type { Random } from "../../platform/random.ts";
import type { SnapshotStore } from "../../platform/snapshot-store.ts";
import type { SnapshotMeta } from "../../raft/types.ts";
import type { ClusterState } from "../../state/create-state.ts";
import { StateLoader } from "../../state/snapshot/state-loader.ts";

/**
 * Time and size limits of one slice on the node's only thread. A garbage collection step may add to
 * the time, since the heap holds two states while loading.
 */
const SLICE_MILLIS = 1;
const RECORDS_PER_SLICE = 4_096;
const CHUNK_BYTES = 256 * 1024;

/** `unusable`: the bytes are intact but this version cannot use them; includes an error message. */
export type LoadError = StorageError | { readonly kind: "unusable"; readonly detail: string };

export type LoadOptions = {
  readonly snapshots: SnapshotStore;
  readonly clock: Clock;
  readonly random: Random;
  /** Schedules the next slice after other pending work has run. */
  readonly rest: (goOn: () => void) => void;
};

/** Loads the state from a snapshot in slices, interleaved with the node's other work. */
export class StateLoad {
  readonly #options: LoadOptions;
  readonly #snapshot: SnapshotMeta;
  readonly #done: (loaded: Result<ClusterState, LoadError>) => void;
  readonly #loader: StateLoader;
  #offset = 0;
  #isCancelled = false;

  constructor(
    options: LoadOptions,
    snapshot: SnapshotMeta,
    done: (loaded: Result<ClusterState, LoadError>) => void,
  ) {
    this.#options = options;
    this.#loader = new StateLoader(options.random.below(2 ** 32));
    this.#snapshot = snapshot;
    this.#done = done;
    this.#read();
  }

  /** Stops loading; no callback follows. */
  cancel(): void {
    this.#isCancelled = true;
  }

  #read(): void {
    const { snapshots } = this.#options;
    snapshots.readChunk(this.#snapshot, this.#offset, CHUNK_BYTES, (read) => {
      if (this.#isCancelled) return;
      if (!read.ok) this.#done(read);
      else if (read.value.length === 0) this.#finish();
      else this.#feed(read.value);
    });
  }

  #feed(chunk: Uint8Array): void {
    this.#offset += chunk.length;
    this.#loader.feed(chunk);
    this.#slice();
  }

  #slice(): void {
    if (this.#isCancelled) return;
    const { clock, rest } = this.#options;
    const deadlineMillis = clock.monotonicMillis() + SLICE_MILLIS;
    // Reading the clock costs 2 % of a record, and a process's first records take milliseconds
    // each.
    for (let left = RECORDS_PER_SLICE; left > 0; left--) {
      if (clock.monotonicMillis() >= deadlineMillis) break;
      const worked = this.#loader.work(1);
      if (!worked.ok) {
        this.#done(err({ kind: "unusable", detail: worked.error }));
        return;
      }
      if (worked.value !== "more-work") {
        this.#read();
        return;
      }
    }
    rest(() => this.#slice());
  }

  #finish(): void {
    const loaded = this.#loader.loaded();
    if (!loaded.ok) {
      this.#done(err({ kind: "unusable", detail: loaded.error }));
      return;
    }
    const { index, id } = this.#snapshot;
    const { appliedIndex } = loaded.value;
    if (appliedIndex === index) {
      this.#done(ok(loaded.value));
      return;
    }
    const detail = `snapshot ${id} holds the state at ${appliedIndex}, not at ${index}`;
    this.#done(err({ kind: "unusable", detail }));
  }
}
