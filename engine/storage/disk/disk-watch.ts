import type { Result } from "../../lib/result.ts";
import { lowDiskWarning } from "../../model/disk/low-disk-messages.ts";
import type { DiskSpace } from "../../platform/disk-space.ts";
import type { StorageError } from "../../platform/log-store.ts";
import type { Logger } from "../../platform/logger.ts";
import type { Timers } from "../../platform/timers.ts";
import { attempt, attemptAsync } from "../storage-exception.ts";
import { assessDisk, enoughBytes, FULL_BYTES } from "./assess-disk.ts";
import { hasBallast, makeBallast, releaseBallast, removeUnfinishedBallast } from "./ballast.ts";
import { measureFreeBytes } from "./free-space.ts";

/** Even at the write speed of a fast disk, half of the reserved space is left after this time. */
const POLL_MILLIS = 2_000;
const MIB = 1024 * 1024;

/** Polls the disk of a data directory, reports when space is low, and maintains the ballast. */
export class DiskWatch implements DiskSpace {
  readonly #directory: string;
  readonly #minFreeBytes: () => number;
  readonly #timers: Timers;
  readonly #logger: Logger;
  #shortage: string | null = null;
  /**
   * False while the ballast is being created, and after creation failed, for example on a quota
   * that the disk's free space does not reflect.
   */
  #mayMakeBallast = true;
  #cancel: () => void = () => {};
  #isStopped = false;

  constructor(options: {
    readonly directory: string;
    readonly minFreeBytes: () => number;
    readonly timers: Timers;
    readonly logger: Logger;
  }) {
    this.#directory = options.directory;
    this.#minFreeBytes = options.minFreeBytes;
    this.#timers = options.timers;
    this.#logger = options.logger;
  }

  shortage(): string | null {
    return this.#shortage;
  }

  spareBytes(): number | null {
    const freeBytes = measureFreeBytes(this.#directory);
    return freeBytes === null ? null : freeBytes - enoughBytes(this.#minFreeBytes());
  }

  /** Checks immediately, so that a node does not advertise free space before it has measured it. */
  start(onChange: () => void): void {
    this.#checkAfter(0, onChange);
  }

  /** A ballast that is still being created is no longer reported. */
  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  #check(onChange: () => void): void {
    this.#checkAfter(POLL_MILLIS, onChange);
    const freeBytes = measureFreeBytes(this.#directory);
    // If the disk cannot be queried, the next write will detect the failure.
    if (freeBytes !== null) this.#assess(freeBytes, onChange);
  }

  #checkAfter(millis: number, onChange: () => void): void {
    this.#cancel = this.#timers.after(millis, () => this.#check(onChange));
  }

  #assess(freeBytes: number, onChange: () => void): void {
    const directory = this.#directory;
    const wasLow = this.#shortage !== null;
    const state = { freeBytes, hasBallast: hasBallast(directory), wasLow };
    const { isLow, ballast } = assessDisk(state, this.#minFreeBytes());
    if (ballast === "make" && this.#mayMakeBallast) void this.#makeBallast();
    if (ballast === "release") this.#releaseBallast();
    this.#shortage = isLow ? this.#sentence(freeBytes) : null;
    if (isLow === wasLow) return;
    if (isLow) this.#logger.log("warn", this.#shortage ?? "");
    else this.#logger.log("info", "the disk has enough free space again: accepting jobs");
    onChange();
  }

  #sentence(freeBytes: number): string {
    const free = Math.floor(freeBytes / MIB);
    const wanted = Math.ceil(enoughBytes(this.#minFreeBytes()) / MIB);
    return lowDiskWarning(this.#directory, free, wanted);
  }

  /** Polling continues meanwhile, because a slow disk may run low before this finishes. */
  async #makeBallast(): Promise<void> {
    this.#mayMakeBallast = false;
    const operation = "allocating the ballast file";
    const made = await attemptAsync(operation, () => makeBallast(this.#directory));
    if (this.#isStopped) return;
    this.#mayMakeBallast = made.ok;
    this.#logFailure(operation, made);
  }

  #releaseBallast(): void {
    const operation = "releasing the ballast file";
    this.#logFailure(
      operation,
      attempt(operation, () => releaseBallast(this.#directory)),
    );
  }

  #logFailure(operation: string, done: Result<void, StorageError>): void {
    if (done.ok) this.#logger.log("info", `${operation}: done`);
    else this.#logger.log("warn", done.error.detail);
  }
}

/** The disk watch of a node that keeps everything in memory. */
export const AMPLE_DISK: DiskSpace = {
  shortage: () => null,
  spareBytes: () => Infinity,
  start: () => {},
  stop: () => {},
};

/** Releases the ballast before a log is opened on a full disk. */
export function releaseBallastWhenFull(directory: string): void {
  attempt("releasing the ballast file", () => {
    removeUnfinishedBallast(directory);
    if ((measureFreeBytes(directory) ?? Infinity) < FULL_BYTES) releaseBallast(directory);
  });
}
