import { assert, unreachable } from "../lib/assert.ts";
import { err, ok } from "../lib/result.ts";
import type { Index } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import type { LogStore, StorageError } from "../platform/log-store.ts";
import type { Boot, Entry, PersistJob, SnapshotMeta } from "../raft/types.ts";
import { unpackEntries } from "./entry-pack.ts";
import { packJobs } from "./job-pack.ts";
import type { ExpectedOwner } from "./open-log.ts";
import { type Reply, type Request, unpackBoot } from "./worker-protocol.ts";

export type WorkerLogStoreOptions = {
  readonly directory: string;
  readonly expected: ExpectedOwner | null;
};

/** A queued request. Writes that are queued together become one message and one commit. */
type Task =
  | { readonly kind: "write"; readonly job: PersistJob; readonly done: Done<void, StorageError> }
  | { readonly kind: "request"; readonly request: Request; readonly answer: ReplyHandler | null };

/** Called once with the reply, or with the failure that ended the worker. */
type ReplyHandler = (reply: Reply) => void;

/** One is being written and one waits in the worker, so it is never idle and batches can grow. */
const REQUESTS_IN_WORKER_MAX = 1;
/** Bytes of entries in one transaction; a single larger job still goes alone. */
const BATCH_BYTES_MAX = 4 * 1024 * 1024;

/**
 * A node's log, run in its own thread. Requests are strictly first-in first-out. The core bounds
 * the number of queued writes: it emits one job per `take()` and limits its uncommitted bytes.
 */
export class WorkerLogStore implements LogStore {
  readonly #options: WorkerLogStoreOptions;
  #worker: Worker | null = null;
  #waiting: Task[] = [];
  #postponed: Task[] = [];
  readonly #answers: ReplyHandler[] = [];
  /** The worker thread failed and will send no more replies. */
  #failure: StorageError | null = null;
  #onFailed: (error: StorageError) => void = () => {};
  /** The error reported to `whenFailed`. */
  #fatalError: StorageError | null = null;

  constructor(options: WorkerLogStoreOptions) {
    this.#options = options;
  }

  boot(done: Done<Boot, StorageError>): void {
    assert(this.#worker === null, "a log is booted once");
    this.#worker = this.#startWorker();
    const { directory, expected } = this.#options;
    this.#request({ kind: "boot", directory, expected }, (reply) => {
      if (reply.kind === "booted") {
        done(ok(unpackBoot(reply)));
        return;
      }
      this.#end(replyError(reply));
      done(err(replyError(reply)));
    });
  }

  write(job: PersistJob, done: Done<void, StorageError>): void {
    if (job.fsync || this.#failure !== null) this.#enqueue({ kind: "write", job, done });
    else this.#postpone(job, done);
  }

  entries(
    lo: Index,
    hi: Index,
    maxBytes: number,
    done: Done<readonly Entry[] | "compacted", StorageError>,
  ): void {
    this.#request({ kind: "entries", lo, hi, maxBytes }, (reply) => {
      if (reply.kind === "compacted") done(ok("compacted"));
      else if (reply.kind === "entries") done(ok(unpackEntries(reply.entries)));
      else done(err(replyError(reply)));
    });
  }

  recordSnapshot(snapshot: SnapshotMeta, done: Done<void, StorageError>): void {
    this.#request({ kind: "record", snapshot }, (reply) => finish(reply, done));
  }

  truncateBefore(index: Index): void {
    this.#request({ kind: "truncate", before: index }, null);
  }

  whenFailed(callback: (error: StorageError) => void): void {
    this.#onFailed = callback;
    const failure = this.#fatalError;
    if (failure !== null) queueMicrotask(() => callback(failure));
  }

  close(done: Done<void, StorageError>): void {
    this.#onFailed = () => {};
    this.#request({ kind: "close" }, (reply) => {
      this.#end({ kind: "io", detail: "the log is closed" });
      finish(reply, done);
    });
  }

  #startWorker(): Worker {
    const worker = new Worker(workerSource());
    worker.onmessage = ({ data }: MessageEvent<Reply>) => this.#onReply(data);
    worker.onerror = (event) => {
      this.#end(failed(event.message));
    };
    worker.addEventListener("close", () => {
      this.#end(failed("it exited unexpectedly"));
    });
    return worker;
  }

  #request(request: Request, answer: ReplyHandler | null): void {
    this.#enqueue({ kind: "request", request, answer });
  }

  /** Nothing depends on this write, so send it with the next one instead of waking the thread. */
  #postpone(job: PersistJob, done: Done<void, StorageError>): void {
    this.#postponed.push({ kind: "write", job, done: () => {} });
    queueMicrotask(() => done(ok(undefined)));
  }

  /** An idle worker starts while the caller continues; writes made meanwhile are batched. */
  #enqueue(task: Task): void {
    this.#waiting.push(...this.#postponed.splice(0), task);
    const failure = this.#failure;
    if (failure === null) this.#pump();
    else queueMicrotask(() => this.#rejectWaiting(failure));
  }

  #pump(): void {
    if (this.#failure !== null) return;
    while (this.#waiting.length > 0 && this.#answers.length < REQUESTS_IN_WORKER_MAX) {
      const count = countTogether(this.#waiting);
      this.#send(this.#waiting.slice(0, count));
      this.#waiting = this.#waiting.slice(count);
    }
  }

  #send(tasks: readonly Task[]): void {
    const first = tasks[0];
    assert(first !== undefined, "something is sent");
    if (first.kind === "request") {
      if (first.answer !== null) this.#answers.push(first.answer);
      this.#post(first.request);
      return;
    }
    const writes = tasks.filter((task) => task.kind === "write");
    this.#answers.push((reply) => {
      for (const { done } of writes) finish(reply, done);
    });
    this.#post(packJobs(writes.map(({ job }) => job)));
  }

  #post(request: Request): void {
    assert(this.#worker !== null, "a log is used after its boot");
    this.#worker.postMessage(request);
  }

  #onReply(reply: Reply): void {
    if (reply.kind === "broken") {
      this.#end(failed(`${reply.reason} (a bug: please report it)`));
      return;
    }
    if (reply.kind === "background-failure") {
      this.#reportError(reply.error);
      return;
    }
    const answer = this.#answers.shift();
    assert(answer !== undefined, "every reply has its request");
    answer(reply);
    this.#pump();
  }

  /** No request succeeds from here on. After an error the node stops. */
  #end(error: StorageError): void {
    if (this.#failure !== null) return;
    this.#failure = error;
    this.#worker?.terminate();
    for (const answer of this.#answers.splice(0)) answer({ kind: "failed", error });
    this.#rejectWaiting(error);
    this.#reportError(error);
  }

  #reportError(error: StorageError): void {
    if (this.#fatalError !== null) return;
    this.#fatalError = error;
    this.#onFailed(error);
  }

  #rejectWaiting(error: StorageError): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const task of waiting) {
      if (task.kind === "write") task.done(err(error));
      else task.answer?.({ kind: "failed", error });
    }
  }
}

/**
 * In a compiled binary all modules live in one file, and the worker under its path from the root of
 * the entry points (see README: `scripts/build.ts` must list it as an entry point).
 */
function workerSource(): string | URL {
  const isCompiled = import.meta.url.startsWith("file:///$bunfs/");
  return isCompiled
    ? "/$bunfs/root/engine/storage/log-worker.ts"
    : new URL("./log-worker.ts", import.meta.url);
}

/** How many leading tasks fit in one message: a run of writes, or one other request. */
function countTogether(tasks: readonly Task[]): number {
  let count = 0;
  let bytes = 0;
  for (const task of tasks) {
    if (task.kind !== "write") break;
    for (const entry of task.job.entries) bytes += entry.data.length;
    if (count > 0 && bytes > BATCH_BYTES_MAX) break;
    count += 1;
  }
  return Math.max(1, count);
}

const failed = (why: string): StorageError => ({
  kind: "io",
  detail: `the log thread failed: ${why}`,
});

function finish(reply: Reply, done: Done<void, StorageError>): void {
  if (reply.kind === "done") done(ok(undefined));
  else done(err(replyError(reply)));
}

function replyError(reply: Reply): StorageError {
  if (reply.kind === "failed") return reply.error;
  return unreachable(reply as never);
}
