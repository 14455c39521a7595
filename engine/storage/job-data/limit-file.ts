import { rmSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../lib/result.ts";
import { isHeld, type LimitReading, nextStoreLimit } from "../../model/disk/store-limit.ts";
import { replaceFile } from "../small-files/replace-file.ts";
import { tryReadFile } from "../small-files/try-read-file.ts";

const FILE_NAME = "store-limit";

/**
 * The limit in force of a node's store. One that is held above its target is saved, because every
 * restart would otherwise raise it. It is not synced: losing it raises the limit once.
 */
export class LimitFile {
  readonly #path: string;
  #bytes: number | null;
  #savedBytes: number | null;

  constructor(directory: string) {
    this.#path = join(directory, FILE_NAME);
    const text = tryReadFile(this.#path, "latin1") ?? "";
    this.#savedBytes = /^\d+\n$/.test(text) ? Number(text) : null;
    this.#bytes = this.#savedBytes;
  }

  /** Null until the first reading. */
  get bytes(): number | null {
    return this.#bytes;
  }

  update(reading: LimitReading): number {
    const bytes = nextStoreLimit(this.#bytes, reading);
    this.#bytes = bytes;
    const wanted = isHeld(bytes, reading) ? bytes : null;
    const save = (): void =>
      wanted === null
        ? rmSync(this.#path, { force: true })
        : replaceFile(this.#path, `${wanted}\n`, "part");
    if (wanted !== this.#savedBytes && succeeds(save)) this.#savedBytes = wanted;
    return bytes;
  }
}
