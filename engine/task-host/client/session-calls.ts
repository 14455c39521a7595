import type { SessionCall, SessionReply } from "../../../proto/gen/nl/v1/task_host.ts";
import { err, ok } from "../../lib/result.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { Done } from "../../platform/completion.ts";
import type { TaskHostError } from "../../platform/task-host.ts";
import { BatchWriter } from "../batch-writer.ts";

/** Together they keep a batch below the host's limit for a message. */
export const SESSION_START_BYTES_MAX = 32 * 1024;
const CALLS_PER_BATCH_MAX = 100;

const NO_CALL = { start: Buffer.alloc(0), startInTurn: Buffer.alloc(0), remove: "" };

type Options = {
  readonly write: (calls: SessionCall[], done: () => void) => void;
  readonly timeoutMillis: number;
};

type Pending = { readonly done: Done<void, TaskHostError>; readonly timer: Timer };

/** The agent's calls on a session with its task host. Each completes exactly once. */
export class SessionCalls {
  readonly #timeoutMillis: number;
  readonly #writer: BatchWriter<SessionCall[]>;
  readonly #unsent = new Map<number, SessionCall>();
  readonly #pending = new Map<number, Pending>();
  #lastId = 0;

  constructor({ write, timeoutMillis }: Options) {
    this.#timeoutMillis = timeoutMillis;
    this.#writer = new BatchWriter({ take: () => this.#takeBatch(), write });
  }

  start(request: Buffer, done: Done<void, TaskHostError>): void {
    this.#add({ ...NO_CALL, id: ++this.#lastId, start: request }, done);
  }

  startInTurn(request: Buffer, done: () => void): void {
    this.#add({ ...NO_CALL, id: ++this.#lastId, startInTurn: request }, done);
  }

  remove(attemptId: AttemptId, done: Done<void, TaskHostError>): void {
    this.#add({ ...NO_CALL, id: ++this.#lastId, remove: attemptId }, done);
  }

  onReply({ id, error, detail }: SessionReply): void {
    const kind = error === "refused" ? "refused" : "unavailable";
    this.#complete(id, error === "" ? null : { kind, detail });
  }

  close(detail: string): void {
    this.#writer.close();
    for (const id of [...this.#pending.keys()]) this.#complete(id, { kind: "unavailable", detail });
  }

  #add(call: SessionCall, done: Done<void, TaskHostError>): void {
    const expire = (): void =>
      this.#complete(call.id, { kind: "unavailable", detail: "the task host did not respond" });
    this.#pending.set(call.id, { done, timer: setTimeout(expire, this.#timeoutMillis) });
    this.#unsent.set(call.id, call);
    this.#writer.soon();
  }

  #takeBatch(): SessionCall[] | null {
    const calls = [...this.#unsent.values().take(CALLS_PER_BATCH_MAX)];
    for (const { id } of calls) this.#unsent.delete(id);
    if (this.#unsent.size > 0) this.#writer.soon();
    return calls.length === 0 ? null : calls;
  }

  #complete(id: number, error: TaskHostError | null): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#pending.delete(id);
    // A start that has timed out may be stale by the time that the host reads again.
    this.#unsent.delete(id);
    clearTimeout(pending.timer);
    pending.done(error === null ? ok(undefined) : err(error));
  }
}
