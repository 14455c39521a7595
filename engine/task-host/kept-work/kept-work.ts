import { chmodSync, existsSync, mkdirSync, readdirSync, renameSync } from "node:fs";
import { dirname, join } from "node:path";
import { orNull, succeeds } from "../../lib/result.ts";
import { type KeptWorkReading, planKeptWork } from "../../model/disk/plan-kept-work.ts";
import { KEPT_WORK_DIRECTORY } from "../../model/node/host-directories.ts";
import { archivePath } from "../files/archive-path.ts";
import { type Ids, JobDirectory } from "../files/job-directory.ts";
import { type Restoring, restoreTree } from "./restore-tree.ts";
import { stampTree } from "./stamp-tree.ts";
import type { WorkTree } from "./work-tree.ts";

/** The /work of an attempt. Only attempts with the same `owner` and `user` share files. */
export type OwnedWork = { readonly path: string; readonly owner: string; readonly user: Ids };

export type Wanted = Pick<Restoring, "onProgress"> & {
  readonly archives: readonly string[];
  readonly nowSeconds: number;
};

type Kept = Omit<OwnedWork, "path"> & {
  readonly name: string;
  readonly tree: WorkTree;
  readonly usedAtMillis: number;
  /** Resolves when the job's changes are removed: to false if the directory cannot be used. */
  cleaned: Promise<boolean>;
};

const SWEEP_MILLIS = 1_000;
const STORE_CHECK_MILLIS = 60_000;

/**
 * The /work directories that a task host keeps for the next attempts of their owners (ADR-0129).
 * A directory belongs either to this cache or to one attempt. Its record is only in memory, so
 * nothing is trusted after a crash. No error here fails an attempt: it unpacks its upload instead.
 */
export class KeptWork {
  readonly #hostDirectory: string;
  readonly #directory: string;
  readonly #read: () => KeptWorkReading;
  readonly #removals = new Set<Promise<unknown>>();
  /** The most recently used first. */
  #kept: readonly Kept[] = [];
  #timer: Timer | undefined;
  #storeCheckedAtMillis = 0;

  /** Deletes what an earlier host has kept. */
  constructor(hostDirectory: string, read: () => KeptWorkReading) {
    this.#hostDirectory = hostDirectory;
    this.#directory = join(hostDirectory, KEPT_WORK_DIRECTORY);
    this.#read = read;
    for (const name of orNull(() => readdirSync(this.#directory)) ?? []) this.#remove(name);
  }

  get isEmpty(): boolean {
    return this.#kept.length === 0;
  }

  /** Moves the directory of an attempt whose processes have all ended into the cache, if it can. */
  keep({ path, owner, user }: OwnedWork, tree: WorkTree): void {
    const name = crypto.randomUUID();
    const isMoved = succeeds(() => {
      mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
      // Without root, only a writable directory moves.
      chmodSync(path, 0o700);
      renameSync(path, join(this.#directory, name));
    });
    if (!isMoved) return;
    const usedAtMillis = this.#read().nowMillis;
    const kept: Kept = { name, owner, user, tree, usedAtMillis, cleaned: Promise.resolve(false) };
    this.#kept = [kept, ...this.#kept];
    this.sweep();
    if (this.#kept.includes(kept)) kept.cleaned = this.#clean(kept);
  }

  /** Moves the most useful directory to `work.path`, with only the wanted archives' intact members. */
  async take(work: OwnedWork, { archives, ...wanted }: Wanted): Promise<WorkTree | null> {
    const savedBy = ({ tree }: Kept): number => tree.sharedBytes(archives);
    const [kept] = this.#kept
      .filter((one) => keyOf(one) === keyOf(work) && savedBy(one) > 0)
      .sort((a, b) => savedBy(b) - savedBy(a));
    if (kept === undefined) return null;
    this.#kept = this.#kept.filter((one) => one !== kept);
    const move = (): void => {
      mkdirSync(dirname(work.path), { recursive: true });
      renameSync(join(this.#directory, kept.name), work.path);
    };
    const isRestored =
      (await kept.cleaned) && (await this.#restore(kept, { ...wanted, wanted: new Set(archives) }));
    if (isRestored && succeeds(move)) return kept.tree;
    this.#remove(kept.name);
    return null;
  }

  /** Resolves when every directory is deleted. Returns false if there was none. */
  async clear(): Promise<boolean> {
    const hadAny = !this.isEmpty || this.#removals.size > 0;
    for (const kept of this.#kept) this.#evict(kept);
    await Promise.all(this.#removals);
    // A directory that was being cleaned has added the removal of the job's files.
    await Promise.all(this.#removals);
    return hadAny;
  }

  /** Carries out `planKeptWork`. It repeats itself while anything is kept. */
  sweep(): void {
    const reading = this.#read();
    if (reading.nowMillis - this.#storeCheckedAtMillis >= STORE_CHECK_MILLIS) {
      this.#storeCheckedAtMillis = reading.nowMillis;
      for (const kept of this.#kept) if (this.#hasDeletedData(kept)) this.#evict(kept);
    }
    const sized = this.#kept.map((kept) => ({ ...kept, ...kept.tree.sizeOnDisk }));
    const retained = new Set(planKeptWork(reading, sized).map(({ name }) => name));
    for (const kept of this.#kept) if (!retained.has(kept.name)) this.#evict(kept);
    clearTimeout(this.#timer);
    if (this.#kept.length > 0) this.#timer = setTimeout(() => this.sweep(), SWEEP_MILLIS).unref();
  }

  #hasDeletedData({ tree }: Kept): boolean {
    return tree.archives.keys().some((hash) => !existsSync(archivePath(this.#hostDirectory, hash)));
  }

  /** A job's own files may be large or secret, so they do not wait for the next attempt. */
  async #clean(kept: Kept): Promise<boolean> {
    const { tree, name } = kept;
    const all = { wanted: new Set(tree.archives.keys()), nowSeconds: null, onProgress: () => {} };
    const isClean =
      (await this.#restore(kept, all)) &&
      (await stampTree(tree, join(this.#directory, name)).catch(() => false));
    if (!isClean && this.#kept.includes(kept)) this.#evict(kept);
    return isClean;
  }

  async #restore(
    { name, tree, user }: Kept,
    how: Pick<Restoring, "wanted" | "nowSeconds" | "onProgress">,
  ): Promise<boolean> {
    const discardedName = crypto.randomUUID();
    try {
      mkdirSync(join(this.#directory, discardedName), 0o700);
      using parent = JobDirectory.open(this.#directory);
      using discarded = parent.enter(discardedName);
      return await restoreTree({ ...how, tree, user, discarded }, parent, name);
    } catch {
      return false;
    } finally {
      this.#remove(discardedName);
    }
  }

  #evict(kept: Kept): void {
    this.#kept = this.#kept.filter((one) => one !== kept);
    this.#remove(kept.name, kept.cleaned);
  }

  /** The next host tries again to delete what remains. */
  #remove(name: string, after: Promise<unknown> = Promise.resolve()): void {
    const removal = after
      .then(() => JobDirectory.remove(join(this.#directory, name)))
      .catch(() => undefined)
      .finally(() => this.#removals.delete(removal));
    this.#removals.add(removal);
  }
}

const keyOf = ({ owner, user }: Omit<OwnedWork, "path">): string =>
  `${user.uid}:${user.gid} ${owner}`;
