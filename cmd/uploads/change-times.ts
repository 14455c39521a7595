import { readdirSync, readFileSync, type Stats, statfsSync } from "node:fs";
import { dirname, join } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import type { ListedFile } from "./directory-files.ts";

/** A file that changed this recently can change again within one tick of its file system's clock. */
const SETTLED_MILLIS = 2_000;
/**
 * The mappings of other accounts may be invisible. Linux writes a changed page to disk after about
 * 35 s, and the next write to that page sets the change time again.
 */
const WRITTEN_BACK_MILLIS = 600_000;

/**
 * By the type that statfs(2) reports. FAT has no change time, network and FUSE file systems may cache
 * or invent it, and tmpfs does not set it for a write through a memory mapping.
 */
const FILE_SYSTEMS = {
  ext4: 0xef53,
  xfs: 0x58465342,
  btrfs: 0x9123683e,
  f2fs: 0xf2f52010,
  overlay: 0x794c7630,
};

/** Decides for which files of a directory the change time (ctime) can be trusted. */
export class ChangeTimes {
  readonly #directory: string;
  readonly #listedAt = Date.now();
  readonly #devices = new Map<number, boolean>();
  #mapped: ReadonlySet<number> | null | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Whether any write from now on gives the file another change time than it was listed with. */
  willShowWrite(file: ListedFile): boolean {
    const { ctimeMs, dev, ino } = file.stats;
    const ageMillisMin = mayOthersWrite(file.stats) ? WRITTEN_BACK_MILLIS : SETTLED_MILLIS;
    if (this.#listedAt - ctimeMs < ageMillisMin) return false;
    if (!this.#devices.getOrInsertComputed(dev, () => this.#isOnKnownSystem(file))) return false;
    if (this.#mapped === undefined) this.#mapped = orNull(mappedInodes);
    return this.#mapped?.has(ino) === false;
  }

  #isOnKnownSystem({ name, stats }: ListedFile): boolean {
    const path = join(this.#directory, name);
    const type = orNull(() => statfsSync(stats.isSymbolicLink() ? dirname(path) : path).type);
    return type !== null && Object.values(FILE_SYSTEMS).includes(type >>> 0);
  }
}

/** The user's primary group counts as private, because many systems let it write every new file. */
function mayOthersWrite(stats: Stats): boolean {
  const othersBits = stats.gid === process.getgid?.() ? 0o002 : 0o022;
  return stats.isFile() && (stats.uid !== process.getuid?.() || (stats.mode & othersBits) !== 0);
}

/**
 * The files that a visible process has mapped for writing. Only its first write to a page sets the
 * change time, until that page is written to disk.
 */
function mappedInodes(): ReadonlySet<number> {
  const inodes = new Set<number>();
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    const maps = orNull(() => readFileSync(`/proc/${pid}/maps`, "latin1")) ?? "";
    for (const [, inode] of maps.matchAll(/ .w.s \S+ \S+ (\d+)/g)) inodes.add(Number(inode));
  }
  return inodes;
}
