import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { hostFolder, isHostFolder, outputFolder } from "../lib/host-folders.ts";
import type { AttemptId } from "../lib/ids.ts";
import type { Permissions } from "../lib/permissions.ts";
import { err, ok, type Result } from "../lib/result.ts";
import type { TaskSignal } from "../lib/task-signals.ts";
import type {
  ArtifactPiece,
  ArtifactReader,
  ArtifactRequest,
} from "../platform/artifact-reader.ts";
import type { Done } from "../platform/completion.ts";
import type { InputPiece, InputTaken, InputWriter } from "../platform/input-writer.ts";
import type { Logger } from "../platform/logger.ts";
import type { OutputChunk, OutputReader } from "../platform/output-reader.ts";
import type {
  Declined,
  Lease,
  TaskHost,
  TaskHostError,
  TaskHostEvent,
  TaskRequest,
  TaskSecret,
  TaskStatus,
} from "../platform/task-host.ts";
import type { ProgramCall, ProgramNews, TaskPrograms } from "../platform/task-programs.ts";
import type { TaskSignaller } from "../platform/task-signaller.ts";
import { readArtifacts } from "./artifacts/read-artifacts.ts";
import { EndingHost } from "./ending-host.ts";
import { lockFolder } from "./host-lock.ts";
import type { HostSettings } from "./host-settings.ts";
import { Journal } from "./journal.ts";
import { TaskHostClient } from "./task-host-client.ts";

export type TaskHostsOptions = {
  /** The node's: the hosts of each version have a folder in it. */
  readonly directory: string;
  /** Starts a host of this version that serves `folder`, as argv. */
  readonly command: (folder: string) => readonly string[];
  readonly permissions: Permissions;
  readonly settings?: HostSettings;
  readonly logger: Logger;
  /** After its last task, and without a reader, the host of another version is ended. */
  readonly restMillis?: number;
};

const REST_MILLIS = 5_000;

/** A reader waits this long until it is known which host has the attempt. */
const READ_PATIENCE_MILLIS = 5_000;

/**
 * The hosts of all versions that have run here, as one: new tasks go to the host of this version,
 * once every attempt that another one knows is known. So none begins a second time.
 */
export class TaskHosts
  implements TaskHost, OutputReader, ArtifactReader, InputWriter, TaskSignaller, TaskPrograms
{
  readonly #options: TaskHostsOptions;
  readonly #own: TaskHostClient;
  #ending: readonly EndingHost[] = [];
  #ready: Promise<void> = Promise.resolve();
  #isConnected = false;
  #isStopped = false;
  #onEvent: (event: TaskHostEvent) => void = () => undefined;

  constructor(options: TaskHostsOptions) {
    this.#options = options;
    this.#own = this.#connect(join(options.directory, hostFolder()));
  }

  start(onEvent: (event: TaskHostEvent) => void): void {
    this.#onEvent = onEvent;
    this.#ready = this.#start();
  }

  startTask(
    request: TaskRequest,
    done: Done<void, TaskHostError>,
    secrets?: readonly TaskSecret[],
  ): void {
    const known = this.#holderOf(request.attemptId)?.tasks.get(request.attemptId);
    if (known === undefined) {
      this.#own.startTask(request, done, secrets);
      return;
    }
    const detail = `this attempt was started with the fence ${known.fence}, not ${request.fence}`;
    const isSame = known.fence === request.fence;
    setImmediate(() => done(isSame ? ok(undefined) : err({ kind: "refused", detail })));
  }

  stopTask(stop: Parameters<TaskHost["stopTask"]>[0], done: Done<void, TaskHostError>): void {
    (this.#holderOf(stop.attemptId) ?? this.#own).stopTask(stop, done);
  }

  /** What an ending host has begun is known here, and is left alone. */
  decline(declined: Declined, done: Done<void, TaskHostError>): void {
    if (this.#holderOf(declined.attemptId) === undefined) this.#own.decline(declined, done);
    else setImmediate(() => done(ok(undefined)));
  }

  removeTask(attemptId: AttemptId, done: Done<void, TaskHostError>): void {
    (this.#holderOf(attemptId) ?? this.#own).removeTask(attemptId, done);
  }

  writeInput(piece: InputPiece): Promise<Result<InputTaken, string>> {
    return (this.#holderOf(piece.attemptId) ?? this.#own).writeInput(piece);
  }

  signalTask(attemptId: AttemptId, signal: TaskSignal): Promise<Result<void, TaskHostError>> {
    return (this.#holderOf(attemptId) ?? this.#own).signalTask(attemptId, signal);
  }

  exchange(call: ProgramCall): Promise<Result<ProgramNews, TaskHostError>> {
    return (this.#holderOf(call.attemptId) ?? this.#own).exchange(call);
  }

  renewLease(lease: Lease): void {
    for (const host of [this.#own, ...this.#ending]) host.renewLease(lease);
  }

  stop(): void {
    this.#isStopped = true;
    for (const host of [this.#own, ...this.#ending]) host.stop();
  }

  async *read(request: Parameters<OutputReader["read"]>[0]): AsyncGenerator<OutputChunk> {
    await Promise.race([this.#ready, Bun.sleep(READ_PATIENCE_MILLIS)]);
    yield* (this.#holderOf(request.attemptId) ?? this.#own).read(request);
  }

  /** Straight from the disk: what has ended changes no more. */
  async *readArtifacts({ attemptId, ...wanted }: ArtifactRequest): AsyncGenerator<ArtifactPiece> {
    const { directory } = this.#options;
    const folders = readdirSync(directory)
      .filter(isHostFolder)
      .map((name) => outputFolder(join(directory, name), attemptId));
    const folder = folders.find((path) => existsSync(path));
    if (folder === undefined) throw new Error("this node has nothing of that attempt");
    yield* readArtifacts(folder, wanted);
  }

  async #start(): Promise<void> {
    const folders = await foldersInUse(this.#options.directory);
    if (this.#isStopped) return;
    const { restMillis = REST_MILLIS } = this.#options;
    const onTask = (task: TaskStatus): void => this.#tell(task);
    this.#ending = folders.map(
      (folder) => new EndingHost({ connect: () => this.#connect(folder), onTask, restMillis }),
    );
    await Promise.all(this.#ending.map((host) => host.start()));
    this.#own.start((event) => this.#pass(event));
  }

  #connect(folder: string): TaskHostClient {
    const { command, ...options } = this.#options;
    return new TaskHostClient({ ...options, directory: folder, command: command(folder) });
  }

  #holderOf(attemptId: AttemptId): EndingHost | undefined {
    return this.#ending.find(({ tasks }) => tasks.has(attemptId));
  }

  #pass(event: TaskHostEvent): void {
    this.#isConnected = event.kind !== "disconnected";
    this.#onEvent(event);
    if (event.kind !== "connected") return;
    for (const { tasks } of this.#ending) for (const task of tasks.values()) this.#tell(task);
  }

  /** What is told before the first connection is told again with it. */
  #tell(task: TaskStatus): void {
    if (this.#isConnected) this.#onEvent({ kind: "task", task });
  }
}

/** Of other versions: a host serves it, or has left attempts in it. */
async function foldersInUse(directory: string): Promise<readonly string[]> {
  if (!existsSync(directory)) return [];
  const names = readdirSync(directory).filter(
    (name) => isHostFolder(name) && name !== hostFolder(),
  );
  const folders = names.map((name) => join(directory, name));
  const inUse = await Promise.all(folders.map(isInUse));
  return folders.filter((_, place) => inUse[place]);
}

async function isInUse(folder: string): Promise<boolean> {
  const lock = lockFolder(folder);
  if (!lock.ok) return true;
  const journal = await Journal.open(join(folder, "tasks.journal"));
  lock.value.release();
  // A damaged one is its host's to explain, and until then nothing starts here.
  return !journal.ok || journal.value.tasks.size > 0;
}
