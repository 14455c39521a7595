import { readFileSync } from "node:fs";
import { isWithin } from "../process/node-files.ts";
import { MS } from "./linux.ts";

/** `flags` are the restrictions of the mount, which a remount would lift unless it repeats them. */
export type MountPoint = { readonly path: string; readonly flags: number };

type Entry = MountPoint & {
  readonly id: string;
  readonly parentId: string;
  readonly isBindable: boolean;
  readonly type: string;
  readonly line: string;
};

const FLAGS: Readonly<Record<string, number>> = {
  ro: MS.RDONLY,
  nosuid: MS.NOSUID,
  nodev: MS.NODEV,
  noexec: MS.NOEXEC,
  nosymfollow: MS.NOSYMFOLLOW,
};

/** File systems on which a call waits for a server or a daemon, perhaps forever. */
const REMOTE_TYPE = /^(?:nfs|cifs|smb|fuse|autofs|ceph|lustre|gpfs|beegfs|afs|9p)/;

/** Stands for a parent that lies outside this process's root directory. */
const OUTSIDE: Entry = {
  id: "",
  parentId: "",
  path: "",
  flags: 0,
  isBindable: true,
  type: "",
  line: "",
};

let last: { readonly text: string; readonly table: MountTable } | null = null;

export function readMountTable(): MountTable {
  const text = readFileSync("/proc/self/mountinfo", "utf8");
  if (last?.text !== text) last = { text, table: new MountTable(text) };
  return last.table;
}

/** Before Linux 5.12, no call restricts a tree of mounts, so a plan must name each of them. */
export class MountTable {
  readonly #entries: readonly Entry[];
  readonly #children: ReadonlyMap<string, readonly Entry[]>;

  /** `text` has the format of /proc/self/mountinfo. */
  constructor(text: string) {
    const entries = text.split("\n").filter(Boolean).map(parseEntry);
    const ids = new Set(entries.map(({ id }) => id));
    // Of two mounts on one parent, the one nearer to the root hides the other.
    entries.sort((a, b) => a.path.length - b.path.length);
    this.#entries = entries;
    this.#children = Map.groupBy(entries, ({ id, parentId }) =>
      ids.has(parentId) && parentId !== id ? parentId : OUTSIDE.id,
    );
  }

  /** The visible mounts of a recursive bind of a real path, relative to it. The first is "". */
  boundWith(source: string): readonly MountPoint[] {
    const directory = source === "/" ? "" : source;
    const below = this.#visibleBelow(directory);
    return [
      { path: "", flags: this.#mountOf(directory, OUTSIDE).flags },
      ...below.map(({ path, flags }) => ({ path: path.slice(directory.length), flags })),
    ];
  }

  /** The mount points of the network and FUSE file systems below a real path. */
  remoteBelow(directory: string): readonly string[] {
    return this.#visibleBelow(directory).flatMap((one) =>
      REMOTE_TYPE.test(one.type) ? one.path : [],
    );
  }

  /** The lines of the mounts that contain one of these real paths, or lie below one. */
  linesAround(paths: readonly string[]): readonly string[] {
    return this.#entries
      .filter((one) => paths.some((path) => isWithin(path, one.path) || isWithin(one.path, path)))
      .map(({ line }) => line);
  }

  #visibleBelow(directory: string): readonly Entry[] {
    const top = this.#mountOf(directory, OUTSIDE);
    return this.#below(top, directory).filter((one) => this.#mountOf(one.path, top) === one);
  }

  #mountOf(path: string, from: Entry): Entry {
    const next = this.#children.get(from.id)?.find((child) => isWithin(path, child.path));
    return next === undefined ? from : this.#mountOf(path, next);
  }

  #below(parent: Entry, directory: string): readonly Entry[] {
    return (this.#children.get(parent.id) ?? [])
      .filter(({ path, isBindable }) => isBindable && isWithin(path, directory))
      .flatMap((child) => [child, ...this.#below(child, directory)]);
  }
}

function parseEntry(line: string): Entry {
  const [id = "", parentId = "", , , path = "", options = "", ...rest] = line.split(" ");
  const character = (_: string, octal: string) => String.fromCharCode(Number.parseInt(octal, 8));
  return {
    id,
    parentId,
    path: path === "/" ? "" : path.replace(/\\([0-7]{3})/g, character),
    flags: options.split(",").reduce((flags, name) => flags | (FLAGS[name] ?? 0), 0),
    isBindable: !rest.slice(0, rest.indexOf("-")).includes("unbindable"),
    type: rest[rest.indexOf("-") + 1] ?? "",
    line,
  };
}
