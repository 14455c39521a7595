import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { TaskSignal } from "../../model/jobs/task-signals.ts";
import {
  ATTEMPTS_DIRECTORY,
  currentHostDirectory,
  HOST_PROTOCOL,
  hostProtocolOf,
  isHostDirectory,
  KEPT_WORK_DIRECTORY,
  nextHostDirectory,
  outputDirectory,
} from "../../model/node/host-directories.ts";
import type { Permissions } from "../../model/node/permissions.ts";
import type { TaskUsage } from "../../model/usage/local-usage.ts";
import type { ArtifactChunk, ArtifactRequest, BlobFile } from "../../platform/artifact-reader.ts";
import type { Done } from "../../platform/completion.ts";
import type { Logger } from "../../platform/logger.ts";
import type { OutputChunk, OutputRequest } from "../../platform/output-reader.ts";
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
} from "../../platform/task-host.ts";
import { notingFailure } from "../../storage/disk/failed-writes.ts";
import { packArtifacts } from "../artifacts/pack-artifacts.ts";
import { artifactSizes, readArtifacts } from "../artifacts/read-artifacts.ts";
import { JobDirectory } from "../files/job-directory.ts";
import { LeaseBackstop } from "../lease/lease-backstop.ts";
import { TaskOutput } from "../output/task-output.ts";
import { lockDirectory } from "../server/host-lock.ts";
import type { HostSettings } from "../server/host-settings.ts";
import { Journal } from "../tasks/journal.ts";
import { hostResponds } from "./host-drivers.ts";
import { RetiringHost } from "./retiring-host.ts";
import { TaskHostClient } from "./task-host-client.ts";
import { type HostChecks, watchHost } from "./watch-host.ts";

export type TaskHostsOptions = {
  /** The node's directory, which contains one directory for each host. */
  readonly directory: string;
  /** The argv that starts a host of this version for `directory`. */
  readonly command: (directory: string) => readonly string[];
  readonly permissions: Permissions;
  readonly settings?: HostSettings;
  readonly logger: Logger;
  /** Idle time after which a host that was replaced is shut down. */
  readonly restMillis?: number;
  readonly checks?: HostChecks;
};

const REST_MILLIS = 5_000;

/** If every new host is outdated too, the agent keeps the last one. */
const REPLACEMENTS_MAX = 5;

/** How long a reader waits to learn which host has the attempt. */
const READ_TIMEOUT_MILLIS = 5_000;

/**
 * Presents the task hosts on this node as one. New tasks go to the latest host of this version, but
 * only after the attempts of all other hosts are known, so none starts twice (ADR-0061).
 */
export class TaskHosts implements TaskHost, TaskAccess {
  readonly #options: TaskHostsOptions;
  /** Starts that the current host has not responded to. */
  readonly #starts = new Set<Promise<void>>();
  readonly #backstop: LeaseBackstop;
  #ownName: string;
  #own: TaskHostClient;
  #replacementCount = 0;
  #stopWatching: () => void = () => undefined;
  #ending: readonly RetiringHost[] = [];
  #ready: Promise<void> = Promise.resolve();
  #directories: readonly string[] | null = null;
  #isConnected = false;
  #isStopped = false;
  #onEvent: (event: TaskHostEvent) => void = () => undefined;

  constructor(options: TaskHostsOptions) {
    this.#options = options;
    const { directory, logger } = options;
    const directories = (): readonly string[] =>
      hostDirectories(directory).map((name) => join(directory, name));
    this.#backstop = new LeaseBackstop({ directories, responds: hostResponds, logger });
    this.#ownName = currentHostDirectory(hostDirectories(directory));
    this.#own = this.#connectOwn();
  }

  start(onEvent: (event: TaskHostEvent) => void): void {
    this.#onEvent = (event) =>
      onEvent(
        event.kind === "task" ? { ...event, task: this.#backstop.withCause(event.task) } : event,
      );
    this.#backstop.start();
    this.#ready = this.#start();
  }

  startTask(
    request: TaskRequest,
    done: Done<void, TaskHostError>,
    secrets?: readonly TaskSecret[],
  ): void {
    const known = this.#holderOf(request.attemptId)?.tasks.get(request.attemptId);
    if (known === undefined) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const onResponse: typeof done = (result) => {
        this.#starts.delete(promise);
        resolve();
        done(result);
      };
      this.#starts.add(promise);
      this.#own.startTask(request, onResponse, secrets);
      return;
    }
    const detail = `this attempt was started with fence ${known.fence}, not ${request.fence}`;
    const isSame = known.fence === request.fence;
    setImmediate(() => done(isSame ? ok(undefined) : err({ kind: "refused", detail })));
  }

  startInTurn(...[request, turn, done, secrets]: Parameters<TaskHost["startInTurn"]>): void {
    if (this.#holderOf(request.attemptId) === undefined)
      this.#own.startInTurn(request, turn, done, secrets);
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
    this.#backstop.forget(attemptId);
    (this.#holderOf(attemptId) ?? this.#own).removeTask(attemptId, done);
  }

  writeInput(chunk: InputChunk): Promise<Result<InputTaken, string>> {
    return this.#callHolder(chunk.attemptId, (host) => host.writeInput(chunk));
  }

  signalTask(attemptId: AttemptId, signal: TaskSignal): Promise<Result<void, TaskHostError>> {
    return (this.#holderOf(attemptId) ?? this.#own).signalTask(attemptId, signal);
  }

  exchange(call: ExecCall): Promise<Result<ExecUpdate, TaskHostError>> {
    return this.#callHolder(call.attemptId, (host) => host.exchange(call));
  }

  async readUsage(): Promise<readonly TaskUsage[]> {
    return (await Promise.all([this.#own, ...this.#ending].map((host) => host.readUsage()))).flat();
  }

  renewLease(lease: Lease, onApplied?: () => void): void {
    this.#backstop.renew(lease);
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
    this.#backstop.stop();
    this.#stopWatching();
    for (const host of [this.#own, ...this.#ending]) host.stop();
  }

  /** Resumes if the attempt's host is replaced during the call. */
  async *read(request: OutputRequest): AsyncGenerator<OutputChunk> {
    await Promise.race([this.#ready, Bun.sleep(READ_TIMEOUT_MILLIS)]);
    const own = this.#own;
    let rest = request;
    try {
      for await (const chunk of (this.#holderOf(request.attemptId) ?? own).read(request)) {
        rest = { ...request, offset: chunk.offset + chunk.data.length, tailBytes: 0 };
        yield chunk;
      }
    } catch (error) {
      if (own === this.#own) throw error;
      yield* this.read(rest);
    }
  }

  /** Reads directly from disk, because its host no longer touches the files of a finished task. */
  async *readArtifacts({ attemptId, ...wanted }: ArtifactRequest): AsyncGenerator<ArtifactChunk> {
    yield* readArtifacts(this.#requireOutput(attemptId), wanted);
  }

  async packArtifacts(
    attemptId: AttemptId,
    owner: string,
    onProgress?: () => void,
  ): Promise<BlobFile> {
    const directory = this.#requireOutput(attemptId);
    return packArtifacts(directory, owner, onProgress).catch(notingFailure(directory));
  }

  async artifactSizes(attemptId: AttemptId): Promise<readonly number[] | null> {
    const directory = this.#outputOf(attemptId);
    return directory === undefined ? null : artifactSizes(directory);
  }

  async *readFinishedOutput(task: TaskStatus): AsyncGenerator<OutputChunk> {
    // Without a directory, an output that is not small is one gap.
    const directory = task.smallOutput ? undefined : this.#outputOf(task.attemptId);
    const output = new TaskOutput(directory ?? "", { keepBytes: 0 });
    output.find(task);
    const { signal } = new AbortController();
    yield* output.read({ offset: 0, tailBytes: 0, follow: false, holds: false, signal });
  }

  #requireOutput(attemptId: AttemptId): string {
    const directory = this.#outputOf(attemptId);
    if (directory === undefined) throw new Error("this node has no files of that attempt");
    return directory;
  }

  /** Undefined for an attempt that left nothing. Only the current host gets new attempts. */
  #outputOf(attemptId: AttemptId): string | undefined {
    const { directory } = this.#options;
    this.#directories ??= [...new Set([this.#ownName, ...hostDirectories(directory)])];
    return this.#directories
      .map((name) => outputDirectory(`${directory}/${name}`, attemptId))
      .find((path) => existsSync(path));
  }

  async #start(): Promise<void> {
    await this.#retire(await directoriesInUse(this.#options.directory, this.#ownName));
  }

  /** Lists the attempts of the hosts in these directories, then connects to the current host. */
  async #retire(directories: readonly string[]): Promise<void> {
    if (this.#isStopped) return;
    const { restMillis = REST_MILLIS } = this.#options;
    const onTask = (task: TaskStatus): void => this.#emit(task);
    const hosts = directories.map(
      (directory) =>
        new RetiringHost({ connect: () => this.#connect(directory), onTask, restMillis }),
    );
    this.#ending = [...this.#ending, ...hosts];
    await Promise.all(hosts.map((host) => host.start()));
    this.#own.start((event) => this.#pass(event));
  }

  #connectOwn(): TaskHostClient {
    const { directory, checks, logger } = this.#options;
    return this.#connect(join(directory, this.#ownName), (pid) => {
      this.#stopWatching();
      const onOutdated = (why: string): void => this.#replace(why);
      this.#stopWatching = watchHost(pid, { checks, logger, onOutdated });
    });
  }

  /** To the executor, this is a lost connection followed by a new one that has the same tasks. */
  #replace(why: string): void {
    const { directory, logger } = this.#options;
    const next = nextHostDirectory(this.#ownName);
    if (next === null || this.#replacementCount === REPLACEMENTS_MAX) {
      logger.log("warn", "keeping the task host: it was replaced too often", { why });
      return;
    }
    this.#replacementCount += 1;
    logger.log("info", "replacing the task host; its tasks keep running", { why });
    const retired = join(directory, this.#ownName);
    this.#own.stop();
    this.#ownName = next;
    this.#own = this.#connectOwn();
    this.#directories = null;
    if (this.#isConnected) this.#pass({ kind: "disconnected", detail: "it is being replaced" });
    // A start that is still on its way must be in the list of the retired host.
    this.#ready = Promise.all(this.#starts).then(() => this.#retire([retired]));
  }

  #connect(directory: string, onHost: (pid: number) => void = () => undefined): TaskHostClient {
    const { command, ...options } = this.#options;
    return new TaskHostClient({ ...options, directory, command: command(directory), onHost });
  }

  #holderOf(attemptId: AttemptId): RetiringHost | undefined {
    return this.#ending.find(({ tasks }) => tasks.has(attemptId));
  }

  /**
   * Makes a call that is safe to repeat at the host that has the attempt.
   *
   * After an upgrade, a call can arrive before the attempts of the retiring hosts are listed. It
   * then waits for the current host, which reports the unknown attempt as finished. A client would
   * stop sending its input, so the call is repeated if the attempt turns out to be elsewhere.
   */
  async #callHolder<T>(
    attemptId: AttemptId,
    call: (host: RetiringHost | TaskHostClient) => Promise<T>,
  ): Promise<T> {
    const holder = this.#holderOf(attemptId);
    if (holder !== undefined) return call(holder);
    const own = this.#own;
    const response = await call(own);
    const isElsewhere = own !== this.#own || this.#holderOf(attemptId) !== undefined;
    return isElsewhere ? this.#callHolder(attemptId, call) : response;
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

const hostDirectories = (directory: string): readonly string[] =>
  existsSync(directory) ? readdirSync(directory).filter(isHostDirectory) : [];

/**
 * The other directories that have a running host or remaining attempts. Earlier generations that
 * have neither are deleted, because each upgrade leaves one.
 */
async function directoriesInUse(parent: string, ownName: string): Promise<readonly string[]> {
  const inUse: string[] = [];
  for (const name of hostDirectories(parent).filter((one) => one !== ownName)) {
    const directory = join(parent, name);
    if (await isInUse(directory)) {
      inUse.push(directory);
      continue;
    }
    // No host will start here again to delete what a killed one has kept.
    await JobDirectory.remove(join(directory, KEPT_WORK_DIRECTORY)).catch(() => undefined);
    if (hostProtocolOf(name) === HOST_PROTOCOL) removeIfEmpty(directory);
  }
  return inUse;
}

function removeIfEmpty(directory: string): void {
  const attempts = join(directory, ATTEMPTS_DIRECTORY);
  try {
    if (existsSync(attempts) && readdirSync(attempts).length > 0) return;
    rmSync(directory, { recursive: true });
  } catch {
    // The next agent tries again.
  }
}

async function isInUse(directory: string): Promise<boolean> {
  const lock = lockDirectory(directory);
  if (!lock.ok) return true;
  const journal = await Journal.open(join(directory, "tasks.journal"));
  lock.value.release();
  // The host reports a damaged journal. Until then nothing starts on this node.
  return !journal.ok || journal.value.tasks.size > 0;
}
