import { readdirSync, type Stats, statSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../lib/result.ts";
import type { TaskSpace } from "../../model/disk/plan-host.ts";
import { diskTmpPath } from "../files/disk-tmp.ts";
import { fieldOf, readKernelFile } from "../usage/kernel-files.ts";
import { type DirectorySize, measureDirectories } from "./measure-directories.ts";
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

type Baseline = { ownBytes?: number; cacheBytes?: number; writtenBytes?: number };

/** The kernel stamps files with a clock that can lag by a tick. */
const TICK_MILLIS = 10;
/** Some file systems take seconds to count a write against their free space. */
const ACCOUNTING_MILLIS = 10_000;

/** Measures how much one task has grown. */
export class TaskMeter {
  readonly files: WritablePaths;
  /** Another task has had the same cache, so growth there is not necessarily this task's. */
  sharesCache = false;
  readonly #device: number;
  /** A size that was not recorded is taken from the old files. */
  #baseline: Baseline = {};
  #ampleAt = 0;

  /** Only files on `device` count. */
  constructor(files: WritablePaths, device: number) {
    this.files = files;
    this.#device = device;
  }

  /** Space is ample, so nothing that the task has written so far is the cause of a shortage. */
  noteAmpleSpace(): void {
    this.#baseline = {};
    this.#ampleAt = Date.now();
  }

  /** From now on, only what the task adds counts as growth. */
  async recordBaseline(): Promise<void> {
    const [own, cache] = [await this.#measureOwn(), await this.#measureCache()];
    this.#baseline = {
      ownBytes: own.bytes,
      cacheBytes: cache.bytes,
      writtenBytes: this.#writtenBytes(),
    };
  }

  async growth(): Promise<TaskSpace> {
    const [cached, own] = [await this.cacheGrowth(), await this.#measureOwn()];
    this.#baseline.ownBytes ??= own.oldBytes;
    const grownBytes = cached.grownBytes + Math.max(0, own.bytes - this.#baseline.ownBytes);
    return { ...cached, grownBytes, isOpaque: cached.isOpaque || own.isOpaque };
  }

  /** Leaves out the task's own files, which do not matter until the disk is low. */
  async cacheGrowth(): Promise<TaskSpace> {
    const { bytes, oldBytes, isOpaque } = await this.#measureCache();
    this.#baseline.cacheBytes ??= oldBytes;
    const { cacheBytes, writtenBytes = 0 } = this.#baseline;
    const allWrittenBytes = this.sharesCache ? this.#writtenBytes() : 0;
    const mostBytes = allWrittenBytes > 0 ? allWrittenBytes - writtenBytes : Infinity;
    const grownBytes = Math.max(0, Math.min(bytes - cacheBytes, mostBytes));
    return { id: this.files.id, grownBytes, grownCacheBytes: grownBytes, isOpaque };
  }

  /** The size of its /tmp on disk. */
  async tmpBytes(): Promise<number> {
    const { directory, processes } = this.files;
    const tmp = diskTmpPath(directory);
    if (!this.#isOnDevice(tmp)) return 0;
    const named = await measureDirectories([tmp], this.#isOld);
    const deleted = await measureDeletedFiles(processes(), this.#device, this.#isOld);
    return named.bytes + deleted.tmpBytes;
  }

  async #measureOwn(): Promise<DirectorySize> {
    const named = await measureDirectories(this.#ownDirectories(), this.#isOld);
    const deleted = await measureDeletedFiles(this.files.processes(), this.#device, this.#isOld);
    return {
      bytes: named.bytes + deleted.bytes,
      oldBytes: named.oldBytes + deleted.oldBytes,
      isOpaque: named.isOpaque || deleted.isOpaque,
    };
  }

  #measureCache(): Promise<DirectorySize> {
    return measureDirectories([this.files.cacheDirectory].filter(this.#isOnDevice), this.#isOld);
  }

  #writtenBytes(): number {
    return this.files.processes().reduce((sum, pid) => sum + writtenBy(pid), 0);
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

  /** Older than the task, or unchanged since space was ample. Some file systems have no birth time. */
  readonly #isOld = ({ birthtimeMs, ctimeMs }: Stats): boolean =>
    (birthtimeMs || ctimeMs) < this.files.startedAt - TICK_MILLIS ||
    ctimeMs < this.#ampleAt - ACCOUNTING_MILLIS;

  readonly #isOnDevice = (path: string | undefined): path is string =>
    path !== undefined && orNull(() => statSync(path).dev) === this.#device;
}

/** By the process and the children that it has waited for, to any file or pipe. 0 if unknown. */
const writtenBy = (pid: number): number => fieldOf(readKernelFile(`/proc/${pid}/io`), "wchar") ?? 0;
