import type { AttemptId } from "../model/ids.ts";
import type { BlobStore } from "../platform/blob-store.ts";
import type { Clock } from "../platform/clock.ts";
import type { Logger } from "../platform/logger.ts";
import type { TaskStatus } from "../platform/task-host.ts";
import type { Timers } from "../platform/timers.ts";
import type { BlobKeeper } from "./blob-keeper.ts";
import type { BlobSettings } from "./settings.ts";

/** As many as fill a batch of small blobs, which are stored together. */
const SEALING_MAX = 64;
/** The delay after a failure, as a multiple of that after a failed call. */
const RETRY_FACTOR = 10;

export type TaskSealerOptions = {
  readonly store: BlobStore;
  readonly keeper: BlobKeeper;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly settings: BlobSettings;
  /** Whether a client is still reading the attempt's output from the task host. */
  readonly isRead: (attemptId: AttemptId) => boolean;
  /** Called when the task host may forget the task. */
  readonly onStored: (attemptId: AttemptId) => void;
};

/**
 * Moves what finished tasks left into the store. The task host keeps a task until its blobs are in
 * the log, so after a crash at any point the task is simply sealed again.
 */
export class TaskSealer {
  readonly #options: TaskSealerOptions;
  /** Every task between its end and its release. */
  readonly #known = new Set<AttemptId>();
  readonly #waiting = new Map<AttemptId, TaskStatus>();
  /** When each recorded task may be released, earliest first. */
  readonly #recorded = new Map<AttemptId, number>();
  /** Tasks whose sealing has failed, and may have left a blob that was never reported. */
  readonly #failed = new Set<AttemptId>();
  #sealing = 0;
  #cancelRelease: (() => void) | null = null;
  #isStopped = false;

  constructor(options: TaskSealerOptions) {
    this.#options = options;
    options.keeper.onMaySeal = () => this.#next();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelRelease?.();
  }

  add(task: TaskStatus): void {
    if (this.#known.has(task.attemptId)) return;
    this.#known.add(task.attemptId);
    this.#waiting.set(task.attemptId, task);
    this.#next();
  }

  /** Call it when the task is removed, because its job was. */
  forget(attemptId: AttemptId): void {
    this.#known.delete(attemptId);
    this.#waiting.delete(attemptId);
    this.#recorded.delete(attemptId);
    if (this.#failed.delete(attemptId)) this.#options.keeper.inventory.checkAll();
  }

  #next(): void {
    if (!this.#options.keeper.maySeal || this.#isStopped) return;
    for (const [attemptId, task] of this.#waiting) {
      if (this.#sealing === SEALING_MAX) return;
      this.#waiting.delete(attemptId);
      this.#seal(task);
    }
  }

  #seal(task: TaskStatus): void {
    const { store, keeper } = this.#options;
    const { attemptId } = task;
    this.#sealing += 1;
    store.seal(task, (sealed) => {
      this.#sealing -= 1;
      // A check may have removed a blob that was not pinned yet.
      const isHere =
        sealed.ok &&
        sealed.value.every(({ id, sizeBytes }) => (store.sizeOf(id) ?? 0) === sizeBytes);
      if (isHere)
        keeper.noteSealed({ attemptId, blobs: sealed.value }, () => this.#hold(attemptId));
      else this.#retry(task, sealed.ok ? null : sealed.error);
      this.#next();
    });
  }

  #retry(task: TaskStatus, why: string | null): void {
    const { keeper, logger, timers, settings } = this.#options;
    const { attemptId } = task;
    if (this.#isStopped) return;
    if (!this.#known.has(attemptId)) {
      keeper.inventory.checkAll();
      return;
    }
    this.#failed.add(attemptId);
    if (why !== null) {
      logger.log("warn", "cannot store the output and files of a task", {
        attempt: attemptId,
        why,
      });
    }
    timers.after(RETRY_FACTOR * settings.retryMillis, () => {
      if (this.#known.has(attemptId)) this.#waiting.set(attemptId, task);
      this.#next();
    });
  }

  #hold(attemptId: AttemptId): void {
    const { clock, settings } = this.#options;
    if (!this.#known.has(attemptId)) return;
    this.#recorded.set(attemptId, clock.monotonicMillis() + settings.releaseMillis);
    this.#releaseLater();
  }

  #releaseLater(): void {
    const { clock, timers, settings } = this.#options;
    const [dueAtMillis] = this.#recorded.values();
    if (dueAtMillis === undefined || this.#cancelRelease !== null || this.#isStopped) return;
    const millis = Math.max(settings.retryMillis, dueAtMillis - clock.monotonicMillis());
    this.#cancelRelease = timers.after(millis, () => this.#release());
  }

  #release(): void {
    const { clock, isRead, onStored } = this.#options;
    this.#cancelRelease = null;
    for (const [attemptId, dueAtMillis] of this.#recorded) {
      if (dueAtMillis > clock.monotonicMillis()) break;
      if (isRead(attemptId)) continue;
      this.forget(attemptId);
      onStored(attemptId);
    }
    this.#releaseLater();
  }
}
