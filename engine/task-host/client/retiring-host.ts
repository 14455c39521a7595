import { ok, type Result } from "../../lib/result.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { TaskUsage } from "../../model/usage/local-usage.ts";
import type { Done } from "../../platform/completion.ts";
import type { OutputChunk, OutputRequest } from "../../platform/output-reader.ts";
import type {
  ExecCall,
  ExecUpdate,
  InputChunk,
  InputTaken,
  TaskControl,
} from "../../platform/task-access.ts";
import type { Lease, TaskHost, TaskHostError, TaskStatus } from "../../platform/task-host.ts";
import { afterMillis } from "../after-millis.ts";
import type { TaskHostClient } from "./task-host-client.ts";

/** How long a removal waits for a host that has to be started for it. */
const WAKE_MILLIS = 5_000;

type Options = {
  /** Connects to the host of this directory, starting one of this version if none is running. */
  readonly connect: () => TaskHostClient;
  readonly onTask: (status: TaskStatus) => void;
  /** The host process is shut down after this long without tasks or readers. */
  readonly restMillis: number;
};

type Life = { readonly client: TaskHostClient; readonly listed: Promise<void> };

/**
 * A task host that was replaced. It gets no new tasks and exits after its last one. Its task
 * statuses stay cached here; to read or remove output later, a host is restarted in its directory.
 */
export class RetiringHost {
  readonly #options: Options;
  readonly #tasks = new Map<AttemptId, TaskStatus>();
  #life: Life | null = null;
  #uses = 0;
  #cancelRest: () => void = () => undefined;

  constructor(options: Options) {
    this.#options = options;
  }

  get tasks(): ReadonlyMap<AttemptId, TaskStatus> {
    return this.#tasks;
  }

  /** Resolves when all attempts of that host are known here. */
  start(): Promise<void> {
    return this.#wake().listed;
  }

  /** Disconnects. The host's tasks keep running. */
  stop(): void {
    this.#cancelRest();
    this.#life?.client.stop();
  }

  stopTask(stop: Parameters<TaskHost["stopTask"]>[0], done: Done<void, TaskHostError>): void {
    if (this.#tasks.get(stop.attemptId)?.phase === "exited")
      setImmediate(() => done(ok(undefined)));
    else this.#wake().client.stopTask(stop, done);
  }

  removeTask(attemptId: AttemptId, done: Done<void, TaskHostError>): void {
    const { client, listed } = this.#use();
    void Promise.race([listed, Bun.sleep(WAKE_MILLIS)]).then(() =>
      client.removeTask(attemptId, (removed) => {
        if (removed.ok) this.#tasks.delete(attemptId);
        this.#leave();
        done(removed);
      }),
    );
  }

  writeInput(chunk: InputChunk): Promise<Result<InputTaken, string>> {
    if (this.#tasks.get(chunk.attemptId)?.phase !== "exited") {
      return this.#wake().client.writeInput(chunk);
    }
    return Promise.resolve(ok({ offset: chunk.offset, closed: true }));
  }

  signalTask(...args: Parameters<TaskControl["signalTask"]>): Promise<Result<void, TaskHostError>> {
    return this.#wake().client.signalTask(...args);
  }

  exchange(call: ExecCall): Promise<Result<ExecUpdate, TaskHostError>> {
    return this.#wake().client.exchange(call);
  }

  async readUsage(): Promise<readonly TaskUsage[]> {
    return this.#life?.client.readUsage() ?? [];
  }

  renewLease(lease: Lease, onApplied: () => void): void {
    if (this.#life === null) onApplied();
    else this.#life.client.renewLease(lease, onApplied);
  }

  async *read(request: OutputRequest): AsyncGenerator<OutputChunk> {
    const { client } = this.#use();
    try {
      yield* client.read(request);
    } finally {
      this.#leave();
    }
  }

  #use(): Life {
    this.#uses += 1;
    return this.#wake();
  }

  #leave(): void {
    this.#uses -= 1;
    this.#restLater();
  }

  #wake(): Life {
    if (this.#life !== null) return this.#life;
    const { promise: listed, resolve } = Promise.withResolvers<void>();
    const client = this.#options.connect();
    client.start((event) => {
      if (event.kind === "task") this.#take(event.task);
      if (event.kind !== "listed") return;
      resolve();
      this.#restLater();
    });
    this.#life = { client, listed };
    return this.#life;
  }

  /** Each task's end is reported once, however often its host is restarted. */
  #take(status: TaskStatus): void {
    if (this.#tasks.get(status.attemptId)?.phase === "exited") return;
    this.#tasks.set(status.attemptId, status);
    this.#options.onTask(status);
    this.#restLater();
  }

  #restLater(): void {
    this.#cancelRest();
    this.#cancelRest = afterMillis(this.#options.restMillis, () => this.#rest());
  }

  #rest(): void {
    const isIdle = this.#uses === 0 && [...this.#tasks.values()].every(hasEnded);
    if (this.#life === null || !isIdle) return;
    const { client } = this.#life;
    this.#life = null;
    client.shutdown({ killTasks: false, graceMillis: 0 }, () => client.stop());
  }
}

const hasEnded = ({ phase }: TaskStatus): boolean => phase === "exited";
