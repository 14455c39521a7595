import { ok } from "../../lib/result.ts";
import type { AttemptId, UnixMillis } from "../../model/ids.ts";
import { NOTHING_RAN } from "../../model/run-facts.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Done } from "../../platform/completion.ts";
import type {
  Declined,
  Lease,
  TaskHost,
  TaskHostError,
  TaskHostEvent,
  TaskPhase,
  TaskRequest,
  TaskStatus,
  Turn,
} from "../../platform/task-host.ts";
import type { Timers } from "../../platform/timers.ts";
import { WaitingStarts } from "../../task-host/tasks/waiting-starts.ts";

/** A status with defaults for everything that a test does not care about. */
export function taskStatus(attemptId: string, phase: TaskPhase): TaskStatus {
  const isFinished = phase === "exited";
  return {
    attemptId: attemptId as AttemptId,
    fence: 7,
    phase,
    ...NOTHING_RAN,
    end: isFinished ? "exited" : null,
    exitCode: isFinished ? 0 : null,
    driver: "plain",
  };
}

/**
 * Tasks run for `runMillis` and exit with `exitCode`, or immediately when stopped. Like the real
 * host, it outlives the executors that connect to it.
 */
export class FakeTaskHost implements TaskHost {
  startMillis = 1;
  runMillis = 100;
  exitCode = 0;
  /** Called before a task starts, so it may set the fields above. */
  onStart: (request: TaskRequest) => void = () => {};
  readonly starts: AttemptId[] = [];
  readonly stops: { readonly attemptId: AttemptId; readonly reason: string }[] = [];
  readonly declined: Declined[] = [];
  readonly removed: AttemptId[] = [];
  readonly leases: Lease[] = [];
  readonly tasks = new Map<AttemptId, TaskStatus>();
  readonly #timers: Timers;
  readonly #clock: Clock;
  readonly #waiting: WaitingStarts;
  #onEvent: (event: TaskHostEvent) => void = () => {};

  constructor(world: { readonly timers: Timers; readonly clock: Clock }) {
    this.#timers = world.timers;
    this.#clock = world.clock;
    this.#waiting = new WaitingStarts({
      hasEnded: (attemptId) => this.tasks.get(attemptId)?.phase === "exited",
      nowMillis: () => world.clock.monotonicMillis(),
      after: (millis, callback) => world.timers.after(millis, callback),
    });
  }

  start(onEvent: (event: TaskHostEvent) => void): void {
    this.#onEvent = onEvent;
    this.connect();
  }

  connect(): void {
    const limits = ["memory"];
    const drivers = [{ name: "plain", usable: true, detail: "", limits }] as const;
    this.#tell({ kind: "connected", drivers });
    for (const task of this.tasks.values()) this.#tell({ kind: "task", task });
    this.#tell({ kind: "listed" });
  }

  disconnect(): void {
    this.#waiting.dropAll();
    this.#tell({ kind: "disconnected", detail: "broken pipe" });
  }

  startTask(request: TaskRequest, done: Done<void, TaskHostError>): void {
    this.#later(done);
    const { attemptId, fence } = request;
    if (this.tasks.has(attemptId)) return;
    this.onStart(request);
    this.starts.push(attemptId);
    this.#show({ ...taskStatus(attemptId, "starting"), fence });
    this.#timers.after(this.startMillis, () => this.#change(attemptId, { phase: "running" }));
    this.#timers.after(this.runMillis, () => this.#exit(attemptId, { exitCode: this.exitCode }));
  }

  startInTurn(request: TaskRequest, turn: Turn, done: () => void): void {
    this.#waiting.add(request.attemptId, turn, (isDue) => {
      if (isDue) this.startTask(request, done);
      else this.#timers.soon(done);
    });
  }

  stopTask(
    stop: { readonly attemptId: AttemptId; readonly graceMillis: number; readonly reason: string },
    done: Done<void, TaskHostError>,
  ): void {
    this.stops.push(stop);
    this.#later(done);
    const end = stop.reason === "cancelled" ? "cancelled" : "drained";
    this.#exit(stop.attemptId, { end, exitCode: null, signal: "SIGTERM" });
  }

  decline(declined: Declined, done: Done<void, TaskHostError>): void {
    this.declined.push(declined);
    this.#waiting.drop(declined.attemptId);
    this.#later(done);
    if (this.tasks.has(declined.attemptId)) return;
    const { attemptId, fence, end } = declined;
    this.#show({ ...NOTHING_RAN, attemptId, fence, end, phase: "exited" });
  }

  removeTask(attemptId: AttemptId, done: Done<void, TaskHostError>): void {
    this.removed.push(attemptId);
    this.tasks.delete(attemptId);
    this.#later(done);
  }

  renewLease(lease: Lease): void {
    this.leases.push(lease);
  }

  stop(): void {
    this.#waiting.dropAll();
    this.#onEvent = () => {};
  }

  #exit(attemptId: AttemptId, how: Partial<TaskStatus>): void {
    const finishedAt: UnixMillis = this.#clock.now();
    this.#change(attemptId, { end: "exited", ...how, finishedAt, phase: "exited" });
    this.#waiting.releaseDue();
  }

  #change(attemptId: AttemptId, change: Partial<TaskStatus>): void {
    const task = this.tasks.get(attemptId);
    if (task === undefined || task.phase === "exited") return;
    const startedAt = task.startedAt ?? this.#clock.now();
    this.#show({ ...task, startedAt, ...change });
  }

  #show(task: TaskStatus): void {
    this.tasks.set(task.attemptId, task);
    this.#tell({ kind: "task", task });
  }

  #tell(event: TaskHostEvent): void {
    this.#timers.soon(() => this.#onEvent(event));
  }

  #later(done: Done<void, TaskHostError>): void {
    this.#timers.soon(() => done(ok(undefined)));
  }
}
