import { readFileSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../lib/result.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ScrubLog, ScrubPosition } from "../../platform/blob-store.ts";
import { replaceFile } from "../small-files/replace-file.ts";

const FILE_NAME = "scrub.json";

/** The position of the scrub, in the node's directory. It is not synced: losing it repeats a pass. */
export class ScrubFile implements ScrubLog {
  readonly #path: string;
  /** Also serves while the disk is full. */
  #position: ScrubPosition | null = null;

  constructor(directory: string) {
    this.#path = join(directory, FILE_NAME);
  }

  load(): ScrubPosition | null {
    this.#position ??= readPosition(this.#path);
    return this.#position;
  }

  save(position: ScrubPosition): void {
    this.#position = position;
    // The next step saves again.
    succeeds(() => replaceFile(this.#path, JSON.stringify(position), "part"));
  }
}

function readPosition(path: string): ScrubPosition | null {
  try {
    const { startedAt, cursor, lastId } = JSON.parse(readFileSync(path, "utf8"));
    const isCursor = cursor === null || typeof cursor === "string";
    if (!Number.isFinite(startedAt) || !isCursor || typeof lastId !== "string") return null;
    return { startedAt: startedAt as UnixMillis, cursor, lastId };
  } catch {
    return null;
  }
}
