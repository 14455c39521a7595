import { appendFileSync } from "node:fs";
import { type FileHandle, open, readFile, rename } from "node:fs/promises";
import { dirname } from "node:path";
import { setImmediate } from "node:timers/promises";
import { assert, unreachable } from "../../lib/assert.ts";
import { ignoreMissing } from "../../lib/files/missing-file.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { AttemptId, UnixMillis } from "../../model/ids.ts";
import type { TaskRequest, TaskStatus } from "../../platform/task-host.ts";
import { notingFailure } from "../../storage/disk/failed-writes.ts";
import { syncDirectory } from "../../storage/small-files/sync-directory.ts";
import type { InlineFiles } from "../output/durable-output.ts";
import type { Began } from "./began.ts";
import { completeRecord } from "./legacy/complete-record.ts";

/** What the host must know about each accepted attempt after a crash. */
export type JournalRecord =
  /** Durable before anything of the task exists, so that the attempt ID is never reused. */
  | { readonly kind: "intent"; readonly request: TaskRequest; readonly at: UnixMillis }
  | StartedRecord
  /** Durable before it is reported. */
  | ({ readonly kind: "exit" } & Finished)
  | { readonly kind: "removed"; readonly attemptId: AttemptId };

type Finished = {
  readonly status: TaskStatus;
  /** The task's output directory, if it is small. Otherwise it was synced before this record. */
  readonly files?: InlineFiles | undefined;
};

type StartedRecord = {
  readonly kind: "started";
  readonly attemptId: AttemptId;
  readonly driver: TaskStatus["driver"];
} & Began;

/** One attempt as recorded in the journal. A finished attempt no longer needs its spec. */
export type JournalledTask =
  | {
      readonly kind: "unfinished";
      readonly request: TaskRequest;
      readonly acceptedAt: UnixMillis;
      /**
       * Null if the task was at most about to start, with no driver whose tasks outlive the host.
       */
      readonly started: Omit<StartedRecord, "kind" | "attemptId"> | null;
    }
  | ({ readonly kind: "finished" } & Finished);

export type JournalError = { readonly kind: "damaged"; readonly detail: string };

/** Relative to the host's directory. */
export const JOURNAL_FILE = "tasks.journal";

/**
 * The file is rewritten without the removed tasks once it has grown by this much and has doubled,
 * so that the cost per record does not depend on the number of tasks.
 */
const COMPACT_BYTES = 4 * 1024 * 1024;

/** Limit on the files of all exit records, which stay in memory until their tasks are removed. */
const INLINE_BYTES_MAX = 16 * 1024 * 1024;

/**
 * The files of a removed task must leave the disk, so a rewrite follows after this time. A large
 * journal waits longer, which limits the rate of writing.
 */
const PURGE_MILLIS = 2_000;
const PURGE_BYTES_PER_MILLI = 256;

/** How long a deferred record waits for another one whose sync it can share. */
const DEFER_MILLIS = 20;

type Waiting = {
  readonly record: JournalRecord;
  readonly written: Promise<boolean>;
  readonly done: (written: boolean) => void;
};

/**
 * The host's durable state: one file of checksummed lines. Pending records are written as one line
 * and synced once. A power failure can lose any unsynced page, so only the last line can be torn.
 * After a failed write, the whole file is rewritten before anything is acknowledged.
 */
export class Journal {
  readonly tasks: Map<AttemptId, JournalledTask>;
  readonly #path: string;
  #file: FileHandle | null = null;
  /** Bytes appended since the last rewrite. */
  #addedBytes = 0;
  #rewrittenBytes = 0;
  #inlineBytes = 0;
  #purging: Timer | null = null;
  #deferral: Timer | undefined;
  #deferredUntilMillis = Number.POSITIVE_INFINITY;
  #mustRewrite = true;
  #isPurgeDue = false;
  #waiting: Waiting[] = [];
  /** Whether the waiting records must be written without further delay. */
  #isDue = false;
  #writing: Promise<void> | null = null;

  private constructor(path: string, tasks: Map<AttemptId, JournalledTask>) {
    this.#path = path;
    this.tasks = tasks;
    for (const task of tasks.values()) this.#inlineBytes += inlineBytes(task);
  }

  /** Whether another exit record may contain files. */
  get mayInline(): boolean {
    return this.#inlineBytes < INLINE_BYTES_MAX;
  }

  /**
   * Reads the journal of a previous host. A torn last line results from a crash and is dropped. A
   * complete last line with a wrong checksum is corruption: it may be the only record of an
   * attempt that started.
   */
  static async open(path: string): Promise<Result<Journal, JournalError>> {
    const text = (await readFile(path, "utf8").catch(ignoreMissing)) ?? "";
    const tasks = new Map<AttemptId, JournalledTask>();
    const lines = text.split("\n");
    for (const [number, line] of lines.entries()) {
      // A line without a newline may be intact, with only the newline corrupted.
      const isEnd = number === lines.length - 1;
      const records = parseLine(line) ?? (isEnd ? parseLine(line.slice(0, -1)) : null);
      if (records !== null) for (const record of records) note(tasks, completeRecord(record));
      else if (!isTorn(lines, number)) return err(damagedAt(path, number + 1));
    }
    return ok(new Journal(path, tasks));
  }

  /** Resolves to true once the record is durable, or to false on a disk error; retry then. */
  append(record: JournalRecord): Promise<boolean> {
    const written = this.#enqueue(record);
    this.#startWriting();
    return written;
  }

  /** Like `append`, for a record that can wait to share the sync of a later one. */
  appendDeferred(record: JournalRecord, millis = DEFER_MILLIS): Promise<boolean> {
    const untilMillis = performance.now() + millis;
    if (untilMillis < this.#deferredUntilMillis) {
      this.#deferredUntilMillis = untilMillis;
      clearTimeout(this.#deferral);
      this.#deferral = setTimeout(() => this.#startWriting(), millis);
    }
    return this.#enqueue(record);
  }

  /** Writes the deferred records now if this is one of them. */
  expedite(written: Promise<boolean>): void {
    if (this.#waiting.some((one) => one.written === written)) this.#startWriting();
  }

  async close(): Promise<void> {
    if (this.#purging !== null) this.#purge();
    if (this.#waiting.length > 0) this.#startWriting();
    await this.#writing;
    await this.#file?.close();
    this.#file = null;
    this.#mustRewrite = true;
  }

  #enqueue(record: JournalRecord): Promise<boolean> {
    const attemptId = attemptOf(record);
    const replacedBytes = inlineBytes(this.tasks.get(attemptId));
    note(this.tasks, record);
    this.#inlineBytes += inlineBytes(this.tasks.get(attemptId)) - replacedBytes;
    if (replacedBytes > 0) this.#purgeLater();
    const { promise: written, resolve: done } = Promise.withResolvers<boolean>();
    this.#waiting.push({ record, written, done });
    return written;
  }

  #purgeLater(): void {
    const millis = Math.max(PURGE_MILLIS, this.#rewrittenBytes / PURGE_BYTES_PER_MILLI);
    this.#purging ??= setTimeout(() => this.#purge(), millis).unref();
  }

  #purge(): void {
    clearTimeout(this.#purging ?? undefined);
    this.#purging = null;
    this.#isPurgeDue = true;
    this.#startWriting();
  }

  #startWriting(): void {
    this.#isDue = true;
    this.#writing ??= this.#writeAll();
  }

  async #writeAll(): Promise<void> {
    // The other events of this turn add their records to the batch.
    await setImmediate();
    while (this.#isDue) {
      const batch = this.#waiting;
      this.#waiting = [];
      this.#isDue = false;
      clearTimeout(this.#deferral);
      this.#deferredUntilMillis = Number.POSITIVE_INFINITY;
      const written = await this.#write(batch)
        .catch(notingFailure(this.#path))
        .catch(() => false);
      if (!written) this.#mustRewrite = true;
      for (const { done } of batch) done(written);
    }
    this.#writing = null;
  }

  async #write(batch: readonly Waiting[]): Promise<boolean> {
    const isLarge = this.#addedBytes > Math.max(COMPACT_BYTES, this.#rewrittenBytes);
    if (this.#mustRewrite || this.#isPurgeDue || isLarge) return this.#rewrite();
    assert(this.#file !== null, "the journal is open unless it is being rewritten");
    const text = formatLine(batch.map(({ record }) => record));
    // Only the sync waits for the disk, so only it is worth a switch to another thread.
    appendFileSync(this.#file.fd, text);
    await this.#file.datasync();
    this.#addedBytes += Buffer.byteLength(text);
    return true;
  }

  /** Pending records are already applied to `tasks`, so the new file contains them. */
  async #rewrite(): Promise<boolean> {
    this.#isPurgeDue = false;
    await this.#file?.close();
    this.#file = null;
    const lines = [...this.tasks.values()].map((task) => formatLine(journalRecords(task)));
    const text = lines.join("");
    const temporary = `${this.#path}.new`;
    const file = await open(temporary, "w", 0o600);
    try {
      await file.writeFile(text);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(temporary, this.#path);
    await syncDirectory(dirname(this.#path));
    this.#file = await open(this.#path, "a", 0o600);
    this.#addedBytes = 0;
    this.#rewrittenBytes = Buffer.byteLength(text);
    this.#mustRewrite = false;
    return true;
  }
}

function attemptOf(record: JournalRecord): AttemptId {
  if (record.kind === "intent") return record.request.attemptId;
  return record.kind === "exit" ? record.status.attemptId : record.attemptId;
}

function inlineBytes(task: JournalledTask | undefined): number {
  const files = task?.kind === "finished" ? Object.values(task.files ?? {}) : [];
  return files.reduce((sum, { length }) => sum + length, 0);
}

function note(tasks: Map<AttemptId, JournalledTask>, record: JournalRecord): void {
  switch (record.kind) {
    case "intent": {
      const { request, at: acceptedAt } = record;
      const task = { kind: "unfinished", request, acceptedAt, started: null } as const;
      tasks.set(request.attemptId, task);
      break;
    }
    case "started": {
      const { kind: _, attemptId, ...started } = record;
      const task = tasks.get(attemptId);
      if (task?.kind !== "unfinished") break;
      tasks.set(attemptId, { ...task, started });
      break;
    }
    case "exit":
      tasks.set(record.status.attemptId, { ...record, kind: "finished" });
      break;
    case "removed":
      tasks.delete(record.attemptId);
      break;
    default:
      unreachable(record);
  }
}

function journalRecords(task: JournalledTask): readonly JournalRecord[] {
  if (task.kind === "finished") return [{ ...task, kind: "exit" }];
  const { request, acceptedAt, started } = task;
  const intent = { kind: "intent", request, at: acceptedAt } as const;
  if (started === null) return [intent];
  return [intent, { kind: "started", attemptId: request.attemptId, ...started }];
}

/** `<crc32 of the rest in hex> <JSON of the records>` and a newline. */
function formatLine(records: readonly JournalRecord[]): string {
  const json = JSON.stringify(records);
  return `${checksum(json)} ${json}\n`;
}

function parseLine(line: string): readonly JournalRecord[] | null {
  const json = line.slice(9);
  if (line.slice(0, 8) !== checksum(json) || json === "") return null;
  // The checksum shows that nl wrote the line.
  const content = JSON.parse(json) as JournalRecord | readonly JournalRecord[];
  // A single record may be written without brackets.
  return [content].flat();
}

/** A crash leaves a line incomplete, or with zeros where a page did not reach the disk. */
function isTorn(lines: readonly string[], number: number): boolean {
  const isEnd = number === lines.length - 1;
  return isEnd || (number === lines.length - 2 && lines[number]?.includes("\0\0") === true);
}

const checksum = (json: string): string => Bun.hash.crc32(json).toString(16).padStart(8, "0");

function damagedAt(path: string, line: number): JournalError {
  const detail =
    `${path} is damaged at line ${line}: the record of which attempts ran on this machine is ` +
    "lost. Remove this node from the cluster and join it again with an empty data directory.";
  return { kind: "damaged", detail };
}
