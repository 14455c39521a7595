import { rmSync } from "node:fs";
import { join } from "node:path";
import { orNull } from "../../engine/lib/result.ts";
import { ChangeTimes } from "./change-times.ts";
import type { ListedFile } from "./directory-files.ts";
import { readCacheFile, saveCacheFile } from "./last-upload.ts";
import { mayBeOwn } from "./own-data.ts";

/** Fewer files are read faster than `ChangeTimes` examines the processes. */
const SUSPECTS_MIN = 2_048;

type Lookup = { readonly hash: string | null; readonly remember: (hash: string) => void };

/**
 * What earlier commands learned by reading the files of a directory: the hash of each archive, and
 * which files hold no key.
 *
 * A fact is stored under the signatures that its files had before they were read, and only if any
 * later write must change a signature. So an outdated fact is never found. Only the facts that a
 * command has used are saved.
 *
 * For example, a program replaces a byte of a file, and restores its modification time. The kernel
 * sets the change time, which no program can restore. The file's archive is read again, and no other.
 */
export class KnownFiles {
  readonly #directory: string;
  readonly #path: string | null;
  readonly #times: ChangeTimes;
  readonly #before: Readonly<Record<string, unknown>>;
  readonly #hashes: Record<string, string> = {};
  readonly #keyless: number[] = [];

  /** Create it before the directory is listed. */
  constructor(directory: string, path: string | null) {
    this.#directory = directory;
    this.#path = path;
    this.#times = new ChangeTimes(directory);
    this.#before = path === null ? {} : readCacheFile(path);
  }

  /** The files that may be nl's own data. */
  suspects(files: readonly ListedFile[]): readonly ListedFile[] {
    if (files.length < SUSPECTS_MIN) return files;
    const before = new Set([this.#before["keyless"]].flat());
    return files.filter((file) => {
      const digest = Number(BigInt.asUintN(53, Bun.hash.xxHash3(signatureOf(file))));
      const isKeyless =
        before.has(digest) ||
        (this.#times.willShowWrite(file) && !mayBeOwn(join(this.#directory, file.name)));
      if (isKeyless) this.#keyless.push(digest);
      return !isKeyless;
    });
  }

  /** The hash of the archive with these files. If it is null, read them and call `remember`. */
  lookUp(files: readonly ListedFile[]): Lookup {
    const key = Bun.SHA256.hash(files.map(signatureOf).join("\0"), "base64");
    const found: unknown = Object(this.#before["hashes"])[key];
    const hash = typeof found === "string" && /^[0-9a-f]{64}$/.test(found) ? found : null;
    const isReliable = hash !== null || files.every((file) => this.#times.willShowWrite(file));
    const remember = (value: string): void => {
      if (isReliable) this.#hashes[key] = value;
    };
    if (hash !== null) remember(hash);
    return { hash, remember };
  }

  save(): void {
    if (this.#path !== null)
      saveCacheFile(this.#path, { hashes: this.#hashes, keyless: this.#keyless });
  }

  forget(): void {
    orNull(() => this.#path !== null && rmSync(this.#path));
  }
}

function signatureOf({ name, stats }: ListedFile): string {
  const { dev, ino, mode, size, mtimeMs, ctimeMs } = stats;
  return `${name}\0${dev} ${ino} ${mode} ${size} ${mtimeMs} ${ctimeMs}`;
}
