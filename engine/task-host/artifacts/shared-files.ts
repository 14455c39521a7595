import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { withReserve } from "../../storage/disk/failed-writes.ts";
import type { StoredAt } from "./artifact-index.ts";

/** A shared file is held in memory until it has this size. */
const SHARED_BYTES = 1024 * 1024;

/**
 * Stores small artifacts one after the other in a few files. A file for each would have to be
 * renamed, synced and opened again, which costs far more than copying its bytes.
 */
export class SharedFiles {
  readonly #directory: string;
  #file: string | null = null;
  #parts: Buffer[] = [];
  #bytes = 0;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** `unusedName` is taken if the artifact begins a file. Throws on a disk error. */
  add(data: Buffer, unusedName: string): StoredAt {
    this.#file ??= unusedName;
    const stored = { file: this.#file, sharedAt: this.#bytes };
    this.#parts.push(data);
    this.#bytes += data.length;
    if (this.#bytes >= SHARED_BYTES) this.flush();
    return stored;
  }

  /** Call it before the index is written. Throws on a disk error. */
  flush(): void {
    if (this.#file === null) return;
    const [path, data] = [join(this.#directory, this.#file), Buffer.concat(this.#parts)];
    withReserve(path, () => writeFileSync(path, data, { mode: 0o600 }));
    [this.#file, this.#parts, this.#bytes] = [null, [], 0];
  }
}
