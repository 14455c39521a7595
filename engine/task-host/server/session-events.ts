import type {
  SessionReply,
  SessionEvents as WireEvents,
} from "../../../proto/gen/nl/v1/task_host.ts";
import type { Result } from "../../lib/result.ts";
import { fileReportBytes } from "../../model/files/file-report.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { TaskHostError, TaskStatus } from "../../platform/task-host.ts";
import { BatchWriter } from "../batch-writer.ts";
import { encodeStatus, SNAPSHOT_DONE } from "../wire.ts";

/** Most short tasks end within this time, so that only their last status is sent. */
const DEFER_MILLIS = 100;

/** Together they keep a batch below the agent's limit for a message. */
const ITEMS_PER_BATCH_MAX = 500;
const DETAILS_LENGTH_MAX = 64 * 1024;

type Write = (events: WireEvents, done: () => void) => void;

/**
 * What a task host has yet to send on a session: at most one status for each task, however slowly
 * the agent reads. A reply never overtakes an earlier status.
 */
export class SessionEvents {
  readonly #writer: BatchWriter<WireEvents>;
  readonly #statuses = new Map<AttemptId, TaskStatus>();
  readonly #replies: SessionReply[] = [];
  #isListEndDue = false;

  constructor(write: Write) {
    this.#writer = new BatchWriter({ take: () => this.#takeBatch(), write });
  }

  addStatus(status: TaskStatus, isUrgent: boolean): void {
    this.#statuses.set(status.attemptId, status);
    this.#schedule(isUrgent);
  }

  addList(statuses: readonly TaskStatus[]): void {
    for (const status of statuses) this.#statuses.set(status.attemptId, status);
    this.#isListEndDue = true;
    this.#writer.soon();
  }

  addReply(id: number, result: Result<void, TaskHostError>, isUrgent: boolean): void {
    const { kind: error, detail } = result.ok ? { kind: "", detail: "" } : result.error;
    this.#replies.push({ id, error, detail });
    this.#schedule(isUrgent);
  }

  close(): void {
    this.#writer.close();
  }

  #schedule(isUrgent: boolean): void {
    if (isUrgent) this.#writer.soon();
    else this.#writer.within(DEFER_MILLIS);
  }

  #takeBatch(): WireEvents | null {
    const statuses: WireEvents["statuses"] = [];
    let length = 0;
    for (const status of this.#statuses.values()) {
      if (statuses.length === ITEMS_PER_BATCH_MAX || length > DETAILS_LENGTH_MAX) {
        this.#writer.soon();
        return { statuses, replies: [] };
      }
      this.#statuses.delete(status.attemptId);
      statuses.push(encodeStatus(status));
      length += status.detail.length + (status.carriedResult?.length ?? 0);
      length += status.smallOutput ? 2 * (status.outputFileBytes ?? 0) : 0;
      length += fileReportBytes(status.fileReport) + (status.killedProcesses?.length ?? 0);
    }
    if (this.#isListEndDue) statuses.push(SNAPSHOT_DONE);
    this.#isListEndDue = false;
    const replies = this.#replies.splice(0, ITEMS_PER_BATCH_MAX);
    if (this.#replies.length > 0) this.#writer.soon();
    return statuses.length + replies.length === 0 ? null : { statuses, replies };
  }
}
