import { closeSync, fstatSync, mkdirSync, openSync, readSync } from "node:fs";
import { appendFile, rename, truncate } from "node:fs/promises";
import { dirname } from "node:path";
import { ignoreMissing } from "../../lib/files/missing-file.ts";
import type { Timers } from "../../platform/timers.ts";
import { type AuditRecord, chainedLine, readLine } from "./audit-chain.ts";

export type AuditFileOptions = {
  readonly path: string;
  readonly timers: Timers;
  /** Called on the first disk error, and again only after a successful write. */
  readonly onFailed: (reason: string, cause: unknown) => void;
  readonly maxBytes?: number;
};

const FILE_BYTES_MAX = 16 * 1024 * 1024;
const OLD_FILES_MAX = 4;
/** Records beyond this are dropped, and their count is written in the next line. */
const WAITING_MAX = 20_000;
const WRITE_AFTER_MILLIS = 1_000;
/** Limits the hashing done in one turn of the event loop. */
const LINES_PER_WRITE = 500;
/** More than the longest line. */
const TAIL_BYTES = 64 * 1024;

/** The paths of the audit files, oldest first. Some may not exist. */
export const auditFilesOf = (path: string): readonly string[] => [
  ...Array.from({ length: OLD_FILES_MAX }, (_, i) => `${path}.${OLD_FILES_MAX - i}`),
  path,
];

/**
 * The last 80 MiB of hash-chained lines. They are written in the background once a second, so
 * adding never blocks. Nothing is synced: a machine crash may lose the last seconds.
 */
export class AuditFile {
  readonly #options: AuditFileOptions;
  #waiting: AuditRecord[] = [];
  #lost = 0;
  /** The size of the complete lines. A full disk may have left a partial line after them. */
  #bytes = 0;
  #last = "";
  #newest: AuditRecord | null = null;
  #isDue = false;
  #writing: Promise<void> = Promise.resolve();
  #isOpen = false;
  #hasFailed = false;

  constructor(options: AuditFileOptions) {
    this.#options = options;
    try {
      this.#open();
    } catch (cause) {
      this.#fail(cause);
    }
  }

  /** The last line that a previous process wrote. */
  get newest(): AuditRecord | null {
    return this.#newest;
  }

  add(record: AuditRecord): void {
    if (this.#waiting.length < WAITING_MAX) this.#waiting.push(record);
    else this.#lost += 1;
    if (this.#isDue) return;
    this.#isDue = true;
    this.#options.timers.after(WRITE_AFTER_MILLIS, () => void this.flush());
  }

  /** Writes all pending records. */
  flush(): Promise<void> {
    this.#isDue = false;
    this.#writing = this.#writing.then(async () => {
      try {
        while (this.#waiting.length > 0) await this.#write();
        this.#hasFailed = false;
      } catch (cause) {
        this.#fail(cause);
      }
    });
    return this.#writing;
  }

  async #write(): Promise<void> {
    const { path, maxBytes = FILE_BYTES_MAX } = this.#options;
    if (!this.#isOpen) this.#open();
    if (this.#hasFailed) await truncate(path, this.#bytes).catch(ignoreMissing);
    if (this.#bytes > maxBytes) await this.#rotate();
    const records = this.#waiting.slice(0, LINES_PER_WRITE);
    const count = records.length;
    const lost = this.#lost;
    if (lost > 0)
      records.push({ kind: "gap", why: "records arrived faster than they could be written", lost });
    if (this.#bytes === 0) records.unshift({ kind: "begin", after: this.#last });
    let last = this.#last;
    let text = "";
    for (const record of records) {
      const { hash, line } = chainedLine(last, record);
      last = hash;
      text += `${line}\n`;
    }
    await appendFile(path, text, { mode: 0o600 });
    this.#bytes += Buffer.byteLength(text);
    this.#last = last;
    this.#lost -= lost;
    this.#waiting = this.#waiting.slice(count);
  }

  async #rotate(): Promise<void> {
    const files = auditFilesOf(this.#options.path);
    for (const [i, to] of files.entries()) {
      const from = files[i + 1];
      // The older files may not exist yet.
      if (from !== undefined) await rename(from, to).catch(ignoreMissing);
    }
    this.#bytes = 0;
  }

  /** Continues after the last complete line. */
  #open(): void {
    const { path } = this.#options;
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const file = openSync(path, "a+", 0o600);
    try {
      const { size } = fstatSync(file);
      const from = Math.max(0, size - TAIL_BYTES);
      const tail = Buffer.alloc(size - from);
      readSync(file, tail, 0, tail.length, from);
      const end = tail.lastIndexOf("\n") + 1;
      this.#bytes = from + end;
      // The first write removes a partial line.
      this.#hasFailed = this.#bytes < size;
      const line = tail.subarray(0, end).toString().trimEnd().split("\n").at(-1) ?? "";
      const found = readLine(line);
      this.#last = found?.hash ?? "";
      this.#newest = found?.record ?? null;
      this.#isOpen = true;
    } finally {
      closeSync(file);
    }
  }

  #fail(cause: unknown): void {
    if (!this.#hasFailed)
      this.#options.onFailed(`cannot write the audit log: ${String(cause)}`, cause);
    this.#hasFailed = true;
  }
}
