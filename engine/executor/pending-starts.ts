import type { AttemptId } from "../model/ids.ts";
import type { Clock } from "../platform/clock.ts";
import type { Logger } from "../platform/logger.ts";
import type { Declined, TaskHost, TaskRequest, TaskSecret, Turn } from "../platform/task-host.ts";
import type { TaskTable } from "./task-table.ts";

type Options = { readonly taskHost: TaskHost; readonly clock: Clock; readonly logger: Logger };
export type Start = { readonly request: TaskRequest; readonly secrets?: readonly TaskSecret[] };

/**
 * Starts tasks for both executors, and tracks the calls that have not returned. One may wait minutes
 * for the job's input before it reaches the task host. By then the attempt may be lost and the lease
 * valid again, so the host cannot detect that the call is stale: it must be withdrawn first.
 */
export class PendingStarts {
  readonly #options: Options;
  readonly #tasks: TaskTable;
  readonly #calls = new Set<Declined>();

  constructor(options: Options, tasks: TaskTable) {
    this.#options = options;
    this.#tasks = tasks;
  }

  /** `logFields` identifies the attempt if the start fails. */
  start({ request, secrets }: Start, logFields: () => Readonly<Record<string, string>>): void {
    const { taskHost, logger, clock } = this.#options;
    const { attemptId, spec } = request;
    const call = this.#tasks.begin(attemptId);
    const returned = this.#add(request);
    const done: Parameters<TaskHost["startTask"]>[1] = (started) => {
      returned();
      if (started.ok) return;
      const { kind, detail } = started.error;
      logger.log("warn", "cannot submit a task to the task host", { ...logFields(), kind, detail });
      // An unavailable host may have the task, so this must not count as a rejection.
      if (kind === "unavailable") return this.#tasks.timeOut(attemptId, call);
      const nowMillis = clock.monotonicMillis();
      const timeoutMillis = spec.startTimeoutMillis;
      this.#tasks.reject({ attemptId, call, detail, nowMillis, timeoutMillis });
    };
    taskHost.startTask(request, done, secrets);
  }

  startInTurn({ request, secrets }: Start, turn: Turn): void {
    this.#options.taskHost.startInTurn(request, turn, this.#add(request), secrets);
  }

  /** Declines each attempt with a pending start that `isStale` selects, once. */
  withdraw(isStale: (attemptId: AttemptId) => boolean): void {
    const declines = new Map<AttemptId, Declined>();
    for (const call of this.#calls) if (isStale(call.attemptId)) declines.set(call.attemptId, call);
    for (const declined of declines.values()) this.#options.taskHost.decline(declined, () => {});
  }

  has(attemptId: AttemptId): boolean {
    return this.#calls.values().some((call) => call.attemptId === attemptId);
  }

  /** Returns the function to call when the start call returns. */
  #add({ attemptId, fence }: TaskRequest): () => void {
    const call = { attemptId, fence, end: "drained" } as const;
    this.#calls.add(call);
    return () => this.#calls.delete(call);
  }
}
