import type { AttemptId } from "../model/ids.ts";
import type { BlobStore, SealOutcome } from "../platform/blob-store.ts";
import type { Ports } from "../platform/ports.ts";
import type { TaskStatus } from "../platform/task-host.ts";
import type { BlobKeeper } from "./blob-keeper.ts";
import type { BlobSettings } from "./settings.ts";

/** As many as fill a batch of small blobs, which are stored together. */
const SEALING_MAX = 64;
/** The delay after a failure, as a multiple of that after a failed call. */
const RETRY_FACTOR = 10;
/**
 * The delay doubles with each failure that a full disk does not explain. After this many, about 85
 * minutes, the task stays with its host, which serves its data, until the agent restarts.
 */
const FAILURES_MAX = 10;

type Failure = { readonly count: number; readonly why: string | null };

export type TaskSealerOptions = Omit<Ports, "random"> & {
  readonly store: BlobStore;
  readonly keeper: BlobKeeper;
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
  readonly #failed = new Map<AttemptId, Failure>();
  #sealing = 0;
  #cancelRelease: (() => void) | null = null;
  #isStopped = false;

  constructor(options: TaskSealerOptions) {
    this.#options = options;
    options.keeper.onFirstOrders = () => this.#next();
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
    if (!this.#options.keeper.hasOrders || this.#isStopped) return;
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
    const done: Parameters<BlobStore["seal"]>[1] = (sealed) => {
      keeper.noteProgress(attemptId, null);
      this.#sealing -= 1;
      // A check may have removed a blob that was not pinned yet.
      const isHere =
        sealed.ok &&
        sealed.value.every(
          ({ id, sizeBytes, damage }) =>
            damage !== undefined || (store.sizeOf(id) ?? 0) === sizeBytes,
        );
      if (isHere) this.#report(attemptId, sealed.value);
      else this.#retry(task, sealed.ok ? null : sealed.error);
      this.#next();
    };
    store.seal(task, done, () => {
      // Repetitions that keep failing at their end must not hold back other jobs for ever.
      if (!this.#failed.has(attemptId)) keeper.noteProgress(attemptId, "");
    });
  }

  /** Damaged data is recorded and then dropped, which makes it lost like any blob without a copy. */
  #report(attemptId: AttemptId, outcomes: readonly SealOutcome[]): void {
    const { keeper, logger } = this.#options;
    const blobs = outcomes.map(({ damage: _, ...blob }) => blob);
    keeper.noteSealed({ attemptId, blobs }, () => {
      for (const { id, damage } of outcomes) {
        if (damage === undefined) continue;
        logger.log("warn", "the artifacts of a task are lost", { attempt: attemptId, why: damage });
        keeper.noteDropped(id);
      }
      this.#hold(attemptId);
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
    const last = this.#failed.get(attemptId);
    const count = why === null || keeper.isDiskLow ? 0 : (last?.count ?? 0) + 1;
    this.#failed.set(attemptId, { count, why });
    const fields = { attempt: attemptId, why };
    if (count > FAILURES_MAX) {
      logger.log("error", "giving up storing the output and files of a task", fields);
      return;
    }
    if (why !== null && !last?.why) {
      logger.log("warn", "cannot store the output and files of a task", fields);
    }
    timers.after(RETRY_FACTOR * settings.retryMillis * 2 ** Math.max(0, count - 1), () => {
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
