import { closeSync, openSync, renameSync, writeSync } from "node:fs";
import { unlessMissing } from "../../lib/files/missing-file.ts";
import type { Recorded, RecordKeeper } from "../../raft/recording.ts";
import { FILE_MODE } from "../node-files.ts";
import { RecordingWriter } from "./recording-codec.ts";

type Options = {
  readonly path: string;
  /**
   * Limit for both files together, exceeded only if a file would be under twice its initial image.
   */
  readonly maxBytes: number;
  readonly version: string;
  /** A write failed. Recording stops, and the node keeps running. */
  readonly onFailed: (reason: string) => void;
};

/** The file before the current one. Each can be replayed by itself. */
export const previousOf = (path: string): string => `${path}.previous`;

/**
 * Records the last `maxBytes` of a node's activity in two files. When the current file reaches half
 * the limit, it becomes the previous file and a new one starts with an image of the node, so at
 * least the newest half is always available. There is one unsynced write per turn: a process crash
 * loses nothing, but a machine crash may.
 */
export class RecordingFile implements RecordKeeper {
  readonly #options: Options;
  #writer = new RecordingWriter();
  #fd: number | null = null;
  #waiting: Uint8Array[] = [];
  #bytes = 0;
  /** Size of the start event. An image includes the cached log tail, up to 4 MiB under load. */
  #startBytes = 0;
  #hasFailed = false;

  constructor(options: Options) {
    this.#options = options;
  }

  add(event: Recorded): void {
    if (this.#hasFailed) return;
    if (event.kind === "start") this.#begin();
    this.#push(this.#writer.event(event));
    if (event.kind === "start") this.#startBytes = this.#bytes;
    if (isEndOfTurn(event)) this.#flush();
    // A node whose disk failed, or that was removed, never finishes its last turn.
    else if (this.#waiting.length === 1) queueMicrotask(() => this.#flush());
  }

  wantsStart(): boolean {
    const enough = Math.max(this.#options.maxBytes / 2, 2 * this.#startBytes);
    return !this.#hasFailed && this.#bytes > enough;
  }

  #begin(): void {
    const { path, version } = this.#options;
    this.#flush();
    this.#orStop(() => {
      if (this.#fd !== null) closeSync(this.#fd);
      unlessMissing(() => renameSync(path, previousOf(path)));
      this.#fd = openSync(path, "wx", FILE_MODE);
    });
    this.#writer = new RecordingWriter();
    this.#bytes = 0;
    this.#push(this.#writer.header(version));
  }

  #push(bytes: Uint8Array): void {
    this.#waiting.push(bytes);
    this.#bytes += bytes.length;
  }

  #flush(): void {
    if (this.#waiting.length === 0) return;
    const bytes = Buffer.concat(this.#waiting);
    this.#waiting = [];
    this.#orStop(() => writeAll(this.#fd, bytes));
  }

  #orStop(action: () => void): void {
    if (this.#hasFailed) return;
    try {
      action();
    } catch (cause) {
      this.#hasFailed = true;
      this.#waiting = [];
      this.#options.onFailed(`cannot record to ${this.#options.path}: ${String(cause)}`);
    }
  }
}

/** The loop may yield after this event, so the file is complete whenever the process dies. */
const isEndOfTurn = (event: Recorded): boolean =>
  event.kind === "start" ||
  event.kind === "broken" ||
  (event.kind === "take" && event.effects === null);

function writeAll(fd: number | null, bytes: Uint8Array): void {
  for (let at = 0; fd !== null && at < bytes.length;) at += writeSync(fd, bytes, at);
}
