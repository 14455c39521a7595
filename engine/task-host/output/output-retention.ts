import { readdirSync, rmSync, statfsSync, statSync } from "node:fs";
import { join } from "node:path";
import type { HostSettings } from "../server/host-settings.ts";
import { trimOutput } from "./trim-output.ts";

/** A disk does not fill much in this time, and a task may write thousands of times. */
const POLL_MILLIS = 1_000;
/**
 * Of the finished outputs of a node, artifacts included; those of running tasks have limits of
 * their own. Copies from other nodes have 2 GiB more.
 */
export const OUTPUTS_BYTES_MAX = 8 * 1024 * 1024 * 1024;
/** What is left of an output at first when its room is needed: of each stream so much at both ends. */
const ENDS_BYTES = 64 * 1024;
/** So little is no help to a disk that others have filled: it goes only by the quota. */
const LITTLE_BYTES = 16 * 1024;
/** In one look, so that running tasks do not wait long. */
const TRIMMED_MAX = 10;
const MEASURED_AT_ONCE = 100;

type Options = {
  readonly directory: string;
  readonly settings: Pick<HostSettings, "minFreeBytes">;
  readonly quotaBytes?: number;
};

/**
 * The room for output on this machine. What finished tasks have left gives way, oldest first, when
 * it is more than the quota or the disk is low: first to its two ends, then wholly.
 */
export class OutputRetention {
  readonly #options: Options;
  readonly #quotaBytes: number;
  /** Sizes of the finished outputs by their directories, oldest first. */
  readonly #whole = new Map<string, number>();
  readonly #ends = new Map<string, number>();
  readonly #little = new Map<string, number>();
  #bytes = 0;
  #lookedAt = Number.NEGATIVE_INFINITY;
  #hasRoom = true;

  constructor(options: Options) {
    this.#options = options;
    this.#quotaBytes = options.quotaBytes ?? OUTPUTS_BYTES_MAX;
  }

  /** Says whether new output is kept. */
  readonly hasRoom = (): boolean => {
    const now = performance.now();
    if (now - this.#lookedAt < POLL_MILLIS) return this.#hasRoom;
    this.#lookedAt = now;
    this.#makeRoom();
    this.#hasRoom = !this.#isLow();
    return this.#hasRoom;
  };

  /** Takes over what a host before this one kept, oldest first. There may be very many. */
  async recover(directories: readonly string[]): Promise<void> {
    for (const directory of directories) this.#whole.set(directory, 0);
    for (const [i, directory] of directories.entries()) {
      if (i % MEASURED_AT_ONCE === 0) await Bun.sleep(0);
      if (this.#whole.get(directory) !== 0) continue;
      const bytes = sizeOf(directory);
      this.#whole.set(directory, bytes);
      this.#bytes += bytes;
    }
  }

  /** The output in that directory is complete. */
  add(directory: string): void {
    const bytes = sizeOf(directory);
    this.#whole.set(directory, bytes);
    this.#bytes += bytes;
    this.#makeRoom();
  }

  /** It is removed with its task. */
  forget(directory: string): void {
    for (const sizes of [this.#whole, this.#ends, this.#little]) {
      this.#bytes -= sizes.get(directory) ?? 0;
      sizes.delete(directory);
    }
  }

  #makeRoom(): void {
    for (let done = 0; done < TRIMMED_MAX; done++) {
      const isOverQuota = this.#bytes > this.#quotaBytes;
      if (!isOverQuota && !this.#isLow()) return;
      const [whole] = this.#whole.keys();
      const [ends] = this.#ends.keys();
      const [little] = isOverQuota ? this.#little.keys() : [];
      const last = ends ?? little;
      if (whole !== undefined) this.#trim(whole, ENDS_BYTES);
      else if (last !== undefined) this.#trim(last, 0);
      else return;
    }
  }

  #trim(directory: string, keepBytes: number): void {
    // Four ends are hardly less than a small output.
    const isSmall = (this.#whole.get(directory) ?? 0) <= 4 * keepBytes;
    this.forget(directory);
    if (keepBytes === 0 || !isSmall) leaveEnds(directory, keepBytes);
    if (keepBytes === 0) return;
    const bytes = sizeOf(directory);
    (bytes <= LITTLE_BYTES ? this.#little : this.#ends).set(directory, bytes);
    this.#bytes += bytes;
  }

  #isLow(): boolean {
    try {
      const { bavail, bsize } = statfsSync(this.#options.directory);
      return bavail * bsize < this.#options.settings.minFreeBytes;
    } catch {
      // A disk that cannot be asked shows at the write what it can do.
      return false;
    }
  }
}

function leaveEnds(directory: string, keepBytes: number): void {
  try {
    trimOutput(directory, keepBytes);
  } catch {
    // Not even its ends can be written.
    remove(directory);
  }
}

/** A disk that can only be read refuses this, too. Thrown on, it would end the host and its tasks. */
function remove(directory: string): void {
  try {
    rmSync(directory, { recursive: true, force: true });
  } catch {
    // It goes with its task.
  }
}

function sizeOf(directory: string): number {
  try {
    const names = readdirSync(directory);
    return names.reduce((sum, name) => sum + statSync(join(directory, name)).size, 0);
  } catch {
    // It never had any.
    return 0;
  }
}
