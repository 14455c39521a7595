import { lstatSync, mkdirSync, readdirSync, statfsSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { mountSmallDisk } from "../support/small-disk.ts";

export const MIB = 1024 * 1024;
export const MIN_FREE_BYTES = 128 * MIB;
export const BALLAST_BYTES = 4 * MIB;
/** A low disk stays low up to here. */
export const ENOUGH_BYTES = 1.1 * MIN_FREE_BYTES;

/** The file system of all nodes, and another program that writes to it. */
export class YearDisk {
  readonly path: string;
  readonly #outsideFile: string;

  constructor(path: string) {
    this.path = path;
    this.#outsideFile = join(path, "outside");
    mkdirSync(path);
    mountSmallDisk(path, "size=1g,mode=777");
  }

  get sizeBytes(): number {
    const { blocks, bsize } = statfsSync(this.path);
    return blocks * bsize;
  }

  get freeBytes(): number {
    const { bavail, bsize } = statfsSync(this.path);
    return bavail * bsize;
  }

  get outsideBytes(): number {
    return statSync(this.#outsideFile, { throwIfNoEntry: false })?.size ?? 0;
  }

  resize(freeBytes: number): void {
    const sizeBytes = this.sizeBytes - this.freeBytes + freeBytes;
    run("mount", "-o", `remount,size=${sizeBytes}`, this.path);
  }

  /** The outside program writes until this much is free. */
  fillTo(freeBytes: number): void {
    const moreBytes = Math.floor(this.freeBytes - freeBytes);
    if (moreBytes <= 0) return;
    run("fallocate", `--offset=${this.outsideBytes}`, `--length=${moreBytes}`, this.#outsideFile);
  }

  release(): void {
    if (this.outsideBytes > 0) truncateSync(this.#outsideFile);
  }
}

/** The space of everything under these paths. Hard links count once. */
export function usedBytes(paths: readonly string[], seen = new Set<number>()): number {
  let bytes = 0;
  for (const path of paths) {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined || seen.has(stats.ino)) continue;
    seen.add(stats.ino);
    bytes += stats.blocks * 512 + (stats.isDirectory() ? usedBytes(entriesOf(path), seen) : 0);
  }
  return bytes;
}

/** Empty for a directory that has just been deleted. */
export const entriesOf = (directory: string): readonly string[] =>
  (orNull(() => readdirSync(directory)) ?? []).map((name) => join(directory, name));

function run(...words: readonly string[]): void {
  const { success, stderr } = Bun.spawnSync([...words]);
  if (!success) throw new Error(`${words.join(" ")}: ${stderr}`);
}
