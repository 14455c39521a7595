import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../lib/result.ts";
import type { TaskSpace } from "../../model/disk/plan-host.ts";
import { diskTmpPath } from "../files/disk-tmp.ts";
import { fieldOf, readKernelFile } from "../usage/kernel-files.ts";
import { measureDirectories } from "./measure-directories.ts";
import { measureDeletedFiles } from "./open-files.ts";

/** Where a running task can write to the disk. */
export type WritablePaths = {
  readonly id: string;
  /** The task's directory, and in it the one that has its output. */
  readonly directory: string;
  readonly outputDirectory: string;
  /** Its upload and artifacts, if they are not in its directory. */
  readonly externalDirectory: string | undefined;
  /** Its `user-cache`, if it may write to that. */
  readonly cacheDirectory: string | undefined;
  /** By the clock of the machine: files from before this time were unpacked or cached. */
  readonly startedAt: number;
  /** Empty if they are unknown. */
  readonly processes: () => readonly number[];
};

type Sizes = {
  readonly ownBytes: number;
  readonly cacheBytes: number;
  readonly writtenBytes: number;
};

/** The kernel stamps files with a clock that can lag by a tick. */
const TICK_MILLIS = 10;

/** Measures how much one task has grown. */
export class TaskMeter {
  readonly files: WritablePaths;
  /** Another task has had the same cache, so growth there is not necessarily this task's. */
  sharesCache = false;
  readonly #device: number;
  #baseline: Sizes | null = null;

  /** Only files on `device` count. */
  constructor(files: WritablePaths, device: number) {
    this.files = files;
    this.#device = device;
  }

  /** From now on, only what the task adds counts as growth. */
  async recordBaseline(): Promise<void> {
    this.#baseline = (await this.#measure()).present;
  }

  async growth(): Promise<TaskSpace> {
    const { present, initial, isOpaque } = await this.#measure();
    this.#baseline ??= initial;
    const added = (key: keyof Sizes): number =>
      Math.max(0, present[key] - (this.#baseline?.[key] ?? 0));
    const isBounded = this.sharesCache && present.writtenBytes > 0;
    const grownCacheBytes = Math.min(
      added("cacheBytes"),
      isBounded ? added("writtenBytes") : Infinity,
    );
    const grownBytes = added("ownBytes") + grownCacheBytes;
    return { id: this.files.id, grownBytes, grownCacheBytes, isOpaque };
  }

  /** The size of its /tmp on disk. */
  async tmpBytes(): Promise<number> {
    const { directory, processes } = this.files;
    const tmp = diskTmpPath(directory);
    if (!this.#isOnDevice(tmp)) return 0;
    const named = await measureDirectories([tmp], 0);
    return named.bytes + (await measureDeletedFiles(processes(), this.#device)).tmpBytes;
  }

  /** `initial` is what the task is taken to have started with. */
  async #measure(): Promise<{ present: Sizes; initial: Sizes; isOpaque: boolean }> {
    const { cacheDirectory, processes, startedAt } = this.files;
    const newFrom = startedAt - TICK_MILLIS;
    const own = await measureDirectories(this.#ownDirectories(), newFrom);
    const cache = await measureDirectories([cacheDirectory].filter(this.#isOnDevice), newFrom);
    const pids = processes();
    const deleted = await measureDeletedFiles(pids, this.#device);
    const writtenBytes = pids.reduce((sum, pid) => sum + writtenBy(pid), 0);
    return {
      present: { ownBytes: own.bytes + deleted.bytes, cacheBytes: cache.bytes, writtenBytes },
      initial: { ownBytes: own.oldBytes, cacheBytes: cache.oldBytes, writtenBytes: 0 },
      isOpaque: own.isOpaque || cache.isOpaque || deleted.isOpaque,
    };
  }

  #ownDirectories(): readonly string[] {
    const { directory, outputDirectory, externalDirectory } = this.files;
    const entries = orNull(() => readdirSync(directory, { withFileTypes: true })) ?? [];
    const paths = entries
      .filter((one) => one.isDirectory())
      .map(({ name }) => join(directory, name));
    return [
      ...paths.filter((path) => path !== join(outputDirectory)),
      ...[externalDirectory].filter(this.#isOnDevice),
    ];
  }

  readonly #isOnDevice = (path: string | undefined): path is string =>
    path !== undefined && orNull(() => statSync(path).dev) === this.#device;
}

/** By the process and the children that it has waited for, to any file or pipe. 0 if unknown. */
const writtenBy = (pid: number): number => fieldOf(readKernelFile(`/proc/${pid}/io`), "wchar") ?? 0;
