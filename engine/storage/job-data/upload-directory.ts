import { existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { orNull } from "../../lib/result.ts";
import { LIMITS } from "../../model/limits.ts";

/** A small upload counts as this much, which limits the number of files. */
const CHARGED_BYTES_MIN = 64 * 1024;

export const chargedBytes = (bytes: number): number => Math.max(bytes, CHARGED_BYTES_MIN);

type Archive = {
  readonly hash: string;
  readonly bytes: number;
  readonly usedAt: number;
  readonly users: readonly string[];
};

type Eviction = {
  readonly user: string;
  /** How much of this user's uploads may stay. */
  readonly keepBytes: number;
  /** Paths of the uploads that are being received. */
  readonly parts: ReadonlySet<string>;
  /** Hashes that `keepBytes` allows for already. Their archives can appear at any moment. */
  readonly reserved: ReadonlySet<string>;
};

/**
 * The files of the upload store: `HASH.tar`, an empty `HASH.USER.owner` for each user who has sent
 * those bytes, and `*.part` while they arrive.
 */
export class UploadDirectory {
  readonly #directory: string;
  readonly #needed: () => ReadonlySet<string>;
  /** By hash, which determines the size. */
  readonly #knownBytes = new Map<string, number>();
  readonly #onEvicted: (hash: string) => void;

  constructor(
    directory: string,
    needed: () => ReadonlySet<string>,
    onEvicted: (hash: string) => void,
  ) {
    this.#onEvicted = onEvicted;
    this.#directory = directory;
    this.#needed = needed;
  }

  archive(hash: string): string {
    return join(this.#directory, `${hash}.tar`);
  }

  claim(hash: string, user: string): string {
    return join(this.#directory, `${hash}.${user}.owner`);
  }

  /** Forgets who sent an upload. False, and nothing changes, if one of them did so recently. */
  release(hash: string): boolean {
    const isClaim = (name: string): boolean => name.startsWith(hash) && name.endsWith(".owner");
    const claims = readdirSync(this.#directory)
      .filter(isClaim)
      .map((name) => join(this.#directory, name));
    const isNew = (path: string): boolean =>
      (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) >
      Date.now() - LIMITS.newUploadMillis;
    if (claims.some(isNew)) return false;
    for (const path of claims) rmSync(path, { force: true });
    return true;
  }

  /**
   * Makes space for a new upload: only at the cost of its user, and never by removing one that is
   * needed. False: the user's needed uploads alone take more than `keepBytes`.
   */
  async evict({ user, keepBytes, parts, reserved }: Eviction): Promise<boolean> {
    const names = await readdir(this.#directory);
    await this.removeParts(parts, names);
    // A divided upload begins many archives, and each must not examine every file and job.
    if (this.#claimedBytes(user, names) <= keepBytes) return true;
    const archives = (await this.#list()).filter(({ hash }) => !reserved.has(hash));
    const needed = this.#needed();
    const pinned = archives.filter(({ hash, users }) => needed.has(hash) && users.includes(user));
    let ownBytes = pinned.reduce((sum, { bytes }) => sum + bytes, 0);
    if (ownBytes > keepBytes) return false;
    for (const archive of archives.filter(({ hash }) => !needed.has(hash))) {
      if (!archive.users.includes(user)) continue;
      ownBytes += archive.bytes;
      if (ownBytes <= keepBytes) continue;
      if (archive.users.length === 1) await this.#remove(archive);
      else await rm(this.claim(archive.hash, user), { force: true });
    }
    return true;
  }

  /** The sizes of a user's uploads, and the total of those that cannot be evicted. */
  async usage(user: string) {
    const all = existsSync(this.#directory) ? await this.#list() : [];
    const [own, needed] = [all.filter(({ users }) => users.includes(user)), this.#needed()];
    const neededBytes = own.reduce(
      (sum, { hash, bytes }) => sum + (needed.has(hash) ? bytes : 0),
      0,
    );
    return { sizes: own.map(({ bytes }) => bytes), neededBytes };
  }

  /** Removes every `*.part` except those that are being received. */
  async removeParts(receiving: ReadonlySet<string>, names?: readonly string[]): Promise<void> {
    for (const name of names ?? (await readdir(this.#directory))) {
      if (!name.endsWith(".part")) continue;
      const path = join(this.#directory, name);
      if (!receiving.has(path)) await rm(path, { force: true });
    }
  }

  #claimedBytes(user: string, names: readonly string[]): number {
    // This bounds the entries of deleted archives.
    if (this.#knownBytes.size > names.length) this.#knownBytes.clear();
    const suffix = `.${user}.owner`;
    let total = 0;
    for (const name of names.filter((one) => one.endsWith(suffix))) {
      const hash = name.slice(0, -suffix.length);
      const bytes = this.#knownBytes.get(hash) ?? orNull(() => statSync(this.archive(hash)).size);
      if (bytes === null) continue;
      this.#knownBytes.set(hash, bytes);
      total += chargedBytes(bytes);
    }
    return total;
  }

  /** Most recently used first. */
  async #list(): Promise<readonly Archive[]> {
    const hashes: string[] = [];
    const owners = new Map<string, string[]>();
    for (const name of await readdir(this.#directory)) {
      const [, hash = "", user] = /^([0-9a-f]{64})\.(?:tar|(.+)\.owner)$/.exec(name) ?? [];
      if (user !== undefined) owners.set(hash, [...(owners.get(hash) ?? []), user]);
      else if (hash !== "") hashes.push(hash);
    }
    const archives = await Promise.all(
      hashes.map(async (hash) => {
        const { size = 0, mtimeMs = 0 } = (await stat(this.archive(hash)).catch(() => null)) ?? {};
        return { hash, bytes: chargedBytes(size), usedAt: mtimeMs, users: owners.get(hash) ?? [] };
      }),
    );
    return archives.sort((a, b) => b.usedAt - a.usedAt);
  }

  async #remove({ hash, users }: Archive): Promise<void> {
    for (const user of users) await rm(this.claim(hash, user), { force: true });
    await rm(this.archive(hash), { force: true });
    this.#onEvicted(hash);
  }
}
