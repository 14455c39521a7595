import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";
import type { AttemptId } from "../../model/ids.ts";
import {
  hostDirectory,
  isHostDirectory,
  outputDirectory,
} from "../../model/node/host-directories.ts";
import type { Permissions } from "../../model/permissions.ts";
import type { TaskSignal } from "../../model/task-signals.ts";
import type { TaskUsage } from "../../model/usage/local-usage.ts";
import type { ArtifactChunk, ArtifactRequest, BlobFile } from "../../platform/artifact-reader.ts";
import type { Done } from "../../platform/completion.ts";
import type { Logger } from "../../platform/logger.ts";
import type { OutputChunk, OutputReader } from "../../platform/output-reader.ts";
import type {
  ExecCall,
  ExecUpdate,
  InputChunk,
  InputTaken,
  TaskAccess,
} from "../../platform/task-access.ts";
import type {
  Declined,
  Lease,
  TaskHost,
  TaskHostError,
  TaskHostEvent,
  TaskRequest,
  TaskSecret,
  TaskStatus,
  Turn,
} from "../../platform/task-host.ts";
import { packArtifacts } from "../artifacts/pack-artifacts.ts";
import { countArtifacts, readArtifacts } from "../artifacts/read-artifacts.ts";
import { TaskOutput } from "../output/task-output.ts";
import { lockDirectory } from "../server/host-lock.ts";
import type { HostSettings } from "../server/host-settings.ts";
import { Journal } from "../tasks/journal.ts";
import { RetiringHost } from "./retiring-host.ts";
import { TaskHostClient } from "./task-host-client.ts";

export type TaskHostsOptions = {
  /** The node's directory, which contains one directory for each host version. */
  readonly directory: string;
  /** The argv that starts a host of this version for `directory`. */
  readonly command: (directory: string) => readonly string[];
  readonly permissions: Permissions;
  readonly settings?: HostSettings;
  readonly logger: Logger;
  /** Idle time after which the host of another version is shut down. */
  readonly restMillis?: number;
};

const REST_MILLIS = 5_000;

/** How long a reader waits to learn which host has the attempt. */
const READ_TIMEOUT_MILLIS = 5_000;

/**
 * Presents the task hosts of all versions on this node as one. New tasks go to the host of this
 * version, but only after the attempts of all other hosts are known, so none starts twice.
 */
export class TaskHosts implements TaskHost, TaskAccess {
  readonly #options: TaskHostsOptions;
  readonly #own: TaskHostClient;
  #ending: readonly RetiringHost[] = [];
  #ready: Promise<void> = Promise.resolve();
  #directories: readonly string[] | null = null;
  #isConnected = false;
  #isStopped = false;
  #onEvent: (event: TaskHostEvent) => void = () => undefined;

  constructor(options: TaskHostsOptions) {
    this.#options = options;
    this.#own = this.#connect(join(options.directory, hostDirectory()));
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
    const detail = `this attempt was started with fence ${known.fence}, not ${request.fence}`;
    const isSame = known.fence === request.fence;
    setImmediate(() => done(isSame ? ok(undefined) : err({ kind: "refused", detail })));
  }

  startInTurn(request: TaskRequest, turn: Turn, done: () => void): void {
    if (this.#holderOf(request.attemptId) === undefined) this.#own.startInTurn(request, turn, done);
    else setImmediate(done);
  }

  stopTask(stop: Parameters<TaskHost["stopTask"]>[0], done: Done<void, TaskHostError>): void {
    (this.#holderOf(stop.attemptId) ?? this.#own).stopTask(stop, done);
  }

  /** An attempt that a retiring host has started is known here and is not declined. */
  decline(declined: Declined, done: Done<void, TaskHostError>): void {
    if (this.#holderOf(declined.attemptId) === undefined) this.#own.decline(declined, done);
    else setImmediate(() => done(ok(undefined)));
  }

  removeTask(attemptId: AttemptId, done: Done<void, TaskHostError>): void {
    (this.#holderOf(attemptId) ?? this.#own).removeTask(attemptId, done);
  }

  writeInput(chunk: InputChunk): Promise<Result<InputTaken, string>> {
    return (this.#holderOf(chunk.attemptId) ?? this.#own).writeInput(chunk);
  }

  signalTask(attemptId: AttemptId, signal: TaskSignal): Promise<Result<void, TaskHostError>> {
    return (this.#holderOf(attemptId) ?? this.#own).signalTask(attemptId, signal);
  }

  exchange(call: ExecCall): Promise<Result<ExecUpdate, TaskHostError>> {
    return (this.#holderOf(call.attemptId) ?? this.#own).exchange(call);
  }

  /** The hosts of earlier versions do not measure live usage. */
  readUsage(): Promise<readonly TaskUsage[]> {
    return this.#own.readUsage();
  }

  renewLease(lease: Lease, onApplied?: () => void): void {
    const waiting = new Set([this.#own, ...this.#ending]);
    for (const host of [...waiting]) {
      host.renewLease(lease, () => {
        waiting.delete(host);
        if (waiting.size === 0) onApplied?.();
      });
    }
  }

  stop(): void {
    this.#isStopped = true;
    for (const host of [this.#own, ...this.#ending]) host.stop();
  }

  async *read(request: Parameters<OutputReader["read"]>[0]): AsyncGenerator<OutputChunk> {
    await Promise.race([this.#ready, Bun.sleep(READ_TIMEOUT_MILLIS)]);
    yield* (this.#holderOf(request.attemptId) ?? this.#own).read(request);
  }

  /** Reads directly from disk, because its host no longer touches the files of a finished task. */
  async *readArtifacts({ attemptId, ...wanted }: ArtifactRequest): AsyncGenerator<ArtifactChunk> {
    yield* readArtifacts(this.#requireOutput(attemptId), wanted);
  }

  async packArtifacts(attemptId: AttemptId): Promise<BlobFile> {
    return packArtifacts(this.#requireOutput(attemptId), attemptId);
  }

  async countArtifacts(attemptId: AttemptId): Promise<number | null> {
    const directory = this.#outputOf(attemptId);
    return directory === undefined ? null : countArtifacts(directory);
  }

  /** Output that could not be written is one gap. */
  async *readFinishedOutput(task: TaskStatus): AsyncGenerator<OutputChunk> {
    const directory = this.#outputOf(task.attemptId);
    const offset = task.stdoutBytes + task.stderrBytes;
    if (directory === undefined) {
      const gap = { offset, skippedBytes: offset, skippedCause: "disk-full" } as const;
      return yield { ...gap, stream: "none", data: new Uint8Array(), complete: true };
    }
    const output = new TaskOutput(directory, { keepBytes: 0 });
    output.find(offset);
    const { signal } = new AbortController();
    yield* output.read({ offset: 0, tailBytes: 0, follow: false, holds: false, signal });
  }

  #requireOutput(attemptId: AttemptId): string {
    const directory = this.#outputOf(attemptId);
    if (directory === undefined) throw new Error("this node has no files of that attempt");
    return directory;
  }

  /** Undefined for an attempt that left nothing. Hosts of other versions get no new attempts. */
  #outputOf(attemptId: AttemptId): string | undefined {
    const { directory } = this.#options;
    this.#directories ??= [
      ...new Set([hostDirectory(), ...readdirSync(directory).filter(isHostDirectory)]),
    ];
    return this.#directories
      .map((name) => outputDirectory(join(directory, name), attemptId))
      .find((path) => existsSync(path));
  }

  async #start(): Promise<void> {
    const directories = await directoriesInUse(this.#options.directory);
    if (this.#isStopped) return;
    const { restMillis = REST_MILLIS } = this.#options;
    const onTask = (task: TaskStatus): void => this.#emit(task);
    this.#ending = directories.map(
      (directory) =>
        new RetiringHost({ connect: () => this.#connect(directory), onTask, restMillis }),
    );
    await Promise.all(this.#ending.map((host) => host.start()));
    this.#own.start((event) => this.#pass(event));
  }

  #connect(directory: string): TaskHostClient {
    const { command, ...options } = this.#options;
    return new TaskHostClient({ ...options, directory: directory, command: command(directory) });
  }

  #holderOf(attemptId: AttemptId): RetiringHost | undefined {
    return this.#ending.find(({ tasks }) => tasks.has(attemptId));
  }

  #pass(event: TaskHostEvent): void {
    this.#isConnected = event.kind !== "disconnected";
    this.#onEvent(event);
    if (event.kind !== "connected") return;
    for (const { tasks } of this.#ending) for (const task of tasks.values()) this.#emit(task);
  }

  /** Statuses reported before the first connection are reported again when it is made. */
  #emit(task: TaskStatus): void {
    if (this.#isConnected) this.#onEvent({ kind: "task", task });
  }
}

/** Directories of other versions that have a running host or remaining attempts. */
async function directoriesInUse(directory: string): Promise<readonly string[]> {
  if (!existsSync(directory)) return [];
  const names = readdirSync(directory).filter(
    (name) => isHostDirectory(name) && name !== hostDirectory(),
  );
  const directories = names.map((name) => join(directory, name));
  const inUse = await Promise.all(directories.map(isInUse));
  return directories.filter((_, position) => inUse[position]);
}

async function isInUse(directory: string): Promise<boolean> {
  const lock = lockDirectory(directory);
  if (!lock.ok) return true;
  const journal = await Journal.open(join(directory, "tasks.journal"));
  lock.value.release();
  // The host reports a damaged journal. Until then nothing starts on this node.
  return !journal.ok || journal.value.tasks.size > 0;
}
