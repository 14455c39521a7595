import type { TarMember } from "../../blobs/formats/read-tar.ts";
import { type TreeSize, totalSize } from "../../model/disk/plan-kept-work.ts";
import { UNDATED_MILLIS } from "../../model/files/undated-files.ts";
import { LIMITS } from "../../model/limits.ts";
import { namesOf } from "../files/job-directory.ts";

/** No program can set a change time, so an entry with the same stamp is the same entry, unchanged. */
export type Stamp = { readonly ino: number; readonly ctimeMs: number };

/** The part of an archive that the tree has. */
export type Archive = {
  readonly hash: string;
  /** `damaged`: it was complete, and has lost members. */
  state: "new" | "complete" | "damaged";
  bytes: number;
  entries: number;
};

/** A member of an archive: a file, a symbolic link or an empty directory. */
export type Leaf = {
  readonly kind: "leaf";
  readonly archive: Archive;
  readonly bytes: number;
  /** Null if it has the time of unpacking. */
  readonly modifiedSeconds: number | null;
  /** Null from the host's own change until `stampTree`. */
  stamp: Stamp | null;
};

/** A directory that exists only because members are in it. Names have one character for each byte. */
export type Branch = {
  readonly kind: "branch";
  readonly children: Map<string, Branch | Leaf>;
  stamp: Stamp | null;
};

/** What an entry takes on the disk beyond its content, at most. */
const ENTRY_BYTES = 4096;

/**
 * What was unpacked into one /work, and from which archive. It describes only archives whose order
 * does not matter: no member may replace, contain or be a hard link to another. The archives of nl's
 * own client are like that. Any other member makes the tree irregular, and it is not kept.
 */
export class WorkTree {
  readonly root: Branch = createBranch();
  readonly archives = new Map<string, Archive>();
  #branchCount = 0;
  #leafCount = 0;
  #isRegular = true;

  get isRegular(): boolean {
    return this.#isRegular;
  }

  /** Of the members alone. */
  get content(): TreeSize {
    return totalSize([...this.archives.values()]);
  }

  get sizeOnDisk(): TreeSize {
    const entries = this.#leafCount + this.#branchCount;
    return { entries, bytes: this.content.bytes + entries * ENTRY_BYTES };
  }

  /** A measure of the unpacking that this tree would save an upload. */
  sharedBytes(hashes: readonly string[]): number {
    const { bytes, entries } = totalSize(hashes.flatMap((hash) => this.archives.get(hash) ?? []));
    return bytes + entries * ENTRY_BYTES;
  }

  isComplete(hash: string): boolean {
    return this.#isRegular && this.archives.get(hash)?.state === "complete";
  }

  /** Call it after every member of the archive has been added. */
  markComplete(hash: string): void {
    this.#archiveOf(hash).state = "complete";
  }

  /** Records a member that is about to be written. Returns false if it is already on the disk. */
  add(hash: string, member: Omit<TarMember, "content">): boolean {
    if (!this.#isRegular) return true;
    const archive = this.#archiveOf(hash);
    const names = namesOf(member.name);
    const [parent, name = ""] = [this.#branchAt(names.slice(0, -1)), names.at(-1)];
    const found = parent?.children.get(name);
    const isOwn = found?.kind === "leaf" && found.archive === archive;
    if (isOwn && archive.state === "damaged") return false;
    const isFull = this.#leafCount + this.#branchCount >= LIMITS.keptWorkFiles;
    if (parent === null || name === "" || found || member.kind === "hard-link" || isFull) {
      this.#isRegular = false;
      return true;
    }
    const isDated = member.kind === "file" && member.modifiedSeconds * 1000 !== UNDATED_MILLIS;
    const modifiedSeconds = isDated ? member.modifiedSeconds : null;
    const bytes = member.sizeBytes;
    parent.children.set(name, { kind: "leaf", archive, bytes, modifiedSeconds, stamp: null });
    archive.bytes += bytes;
    archive.entries += 1;
    this.#leafCount += 1;
    return true;
  }

  /** Forgets an entry with everything in it. */
  remove(parent: Branch, name: string): void {
    const entry = parent.children.get(name);
    parent.children.delete(name);
    if (entry?.kind === "branch") {
      for (const child of entry.children.keys()) this.remove(entry, child);
      this.#branchCount -= 1;
    } else if (entry !== undefined) {
      const { archive } = entry;
      archive.state = "damaged";
      archive.bytes -= entry.bytes;
      archive.entries -= 1;
      this.#leafCount -= 1;
      if (archive.entries === 0) this.archives.delete(archive.hash);
    }
  }

  #archiveOf(hash: string): Archive {
    return this.archives.getOrInsert(hash, { hash, state: "new", bytes: 0, entries: 0 });
  }

  /** Null if a member is in the way. */
  #branchAt(names: readonly string[]): Branch | null {
    let branch = this.root;
    for (const name of names) {
      if (!branch.children.has(name)) this.#branchCount += 1;
      const child = branch.children.getOrInsertComputed(name, createBranch);
      if (child.kind === "leaf") return null;
      child.stamp = null;
      branch = child;
    }
    return branch;
  }
}

const createBranch = (): Branch => ({ kind: "branch", children: new Map(), stamp: null });
