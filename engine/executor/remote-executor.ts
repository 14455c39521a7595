import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { AttemptId, NodeId } from "../model/ids.ts";
import { INSTANCE_IS_COPY, instanceOf } from "../model/node/instance.ts";
import type { ControlLink } from "../platform/control-link.ts";
import type { HostLink, HostOrders, TaskStart, WorkerBeat } from "../platform/host-link.ts";
import type { LinkedNode } from "../platform/leader-link.ts";
import type { Ports } from "../platform/ports.ts";
import type { TaskHost, TaskHostEvent, TaskStatus } from "../platform/task-host.ts";
import type { RegisterNode } from "../state/command.ts";
import type { Departure } from "./departure.ts";
import { EarlyStarts } from "./early-starts.ts";
import { HostLease } from "./host-lease.ts";
import { PendingStarts } from "./pending-starts.ts";
import { QueuedStarts } from "./queued-starts.ts";
import { withDrivers } from "./registration.ts";
import { ReportDelay } from "./report-delay.ts";
import { reportRejected } from "./report-rejected.ts";
import type { ExecutorSettings } from "./settings.ts";
import { TaskTable } from "./task-table.ts";

/** The monotonic clock must be the task host's: milliseconds since boot, including suspend. */
export type RemoteExecutorOptions = Omit<Ports, "random"> & {
  readonly nodeId: NodeId;
  /** This node's registration, without its drivers, which the task host reports. */
  readonly registration: Omit<RegisterNode, "nodeId" | "drivers">;
  readonly taskHost: TaskHost;
  readonly link: HostLink;
  readonly controlLink: Pick<ControlLink, "register">;
  readonly stats: () => Pick<
    WorkerBeat,
    "memoryUsedBytes" | "cpuUsedMillis" | "lowDisk" | "lowDiskCause"
  >;
  /** Receives the current list of servers. */
  readonly onServers: (servers: readonly LinkedNode[]) => void;
  /** Called if the cluster permanently rejects this node, because it was removed, is too old or is a copy. */
  readonly onRejected: (rejection: NlError) => void;
  /** Only for a temporary worker. */
  readonly departure?: Departure | undefined;
  /** How long a poll for work waits while the node has no task. New work ends it at once. */
  readonly idlePollMillis?: number | undefined;
  readonly settings: ExecutorSettings;
};

/** Finished tasks reported per heartbeat, oldest first. The rest follow in later ones. */
const TASKS_REPORTED_MAX = 500;

/**
 * The executor of a worker node, which has no replicated state. It reports its tasks to the leader
 * and carries out the orders in the response. One call long-polls for work; others are sent when a
 * task changes meanwhile. Orders may be duplicated or late: the host starts an attempt only once,
 * and only under a valid lease.
 */
export class RemoteExecutor {
  readonly #options: RemoteExecutorOptions;
  readonly #tasks = new TaskTable();
  readonly #pendingStarts: PendingStarts;
  readonly #queued = new QueuedStarts(this.#tasks);
  readonly #earlyStarts: EarlyStarts;
  readonly #reportDelay: ReportDelay;
  readonly #hostLease: HostLease;
  readonly #instance: string | undefined;
  #isRunning = false;
  #isRegistered = false;
  #isRegistering = false;
  #isListening = false;
  /** Otherwise the lease is missing or running out, so the next poll must not wait for work. */
  #wasGranted = false;
  #isReporting = false;
  #hasChanges = false;
  /** Whether the last orders had starts. A start that fetches its inputs is no task yet. */
  #hasStarts = false;
  /** Whether the last task ended so quickly that the next one is worth only one call, at its end. */
  #expectsQuickExit = false;
  #cancelExitWait: (() => void) | null = null;
  #removing = 0;
  /** The reloadable settings, as last reported to the leader. */
  #reportedSettings = "";
  #challenge: string | undefined;
  #ledAtMillis = Number.NEGATIVE_INFINITY;
  /** Attempts that the host rejects, to be reported in the next heartbeat. */
  #rejected: readonly TaskStatus[] = [];
  /** When each such attempt was last reported. An earlier heartbeat may still return its start. */
  #gaveUpAtMillis = Number.NEGATIVE_INFINITY;

  constructor(options: RemoteExecutorOptions) {
    this.#options = options;
    this.#instance = instanceOf(options.registration);
    this.#hostLease = new HostLease(options);
    this.#pendingStarts = new PendingStarts(options, this.#tasks);
    this.#earlyStarts = new EarlyStarts(this.#tasks, this.#pendingStarts);
    this.#reportDelay = new ReportDelay(options, "worker", () => {
      if (this.#hasChanges) this.#report();
    });
  }

  start(): void {
    this.#isRunning = true;
    this.#options.taskHost.start((event) => this.#onTaskHost(event));
  }

  /** Tasks keep running. The agent adopts them when it restarts. */
  stop(): void {
    this.#isRunning = false;
    this.#options.taskHost.stop();
  }

  /** Call after `stop`. The leader would otherwise assign jobs until it notices the silence. */
  announceStop(done: () => void): void {
    const { link, nodeId } = this.#options;
    const beat = { nodeId, instance: this.#instance, tasks: [], agent: null };
    if (this.#isRegistered) link.holdTasks(beat, () => done());
    else done();
  }

  /** Whether a leader is acknowledging heartbeats, so that this node may start attempts. */
  get isLed(): boolean {
    const { clock, settings } = this.#options;
    return clock.monotonicMillis() - this.#ledAtMillis < settings.termAfterMillis;
  }

  /** Whether the node has an attempt that the cluster has not recorded as finished. */
  get isBusy(): boolean {
    return this.#tasks.open.size > 0 || this.#hasStarts;
  }

  /** Whether the task host has reported its tasks. */
  get knowsAttempts(): boolean {
    return this.#tasks.isListed;
  }

  /** Sends a heartbeat without waiting for the next one. */
  reportSoon(): void {
    this.#report();
  }

  /** The attempt of a job that is running on this node, or null. */
  runningAttempt(jobId: string): AttemptId | null {
    const running = [...this.#tasks.open.values()].find(
      ({ attemptId, phase }) => phase === "running" && attemptId.startsWith(`${jobId}.`),
    );
    return running?.attemptId ?? null;
  }

  #onTaskHost(event: TaskHostEvent): void {
    if (!this.#isRunning) return;
    this.#tasks.take(event);
    if (event.kind === "connected" || event.kind === "drivers") this.#register();
    if (event.kind === "listed") this.#listen();
    if (event.kind === "stored") this.#removeReleased();
    if (event.kind !== "task") return;
    if (event.task.phase === "exited") this.#onExit(event.task);
    else if (this.#expectsQuickExit) this.#awaitExit();
    else this.#report();
  }

  #onExit({ startedAt, finishedAt }: TaskStatus): void {
    if (startedAt !== null && finishedAt !== null) {
      this.#expectsQuickExit = finishedAt - startedAt < this.#options.settings.reportDelayMillis;
    }
    this.#startQueued();
    this.#report();
  }

  /** Reports if no task has ended after all. */
  #awaitExit(): void {
    const { timers, settings } = this.#options;
    this.#cancelExitWait ??= timers.after(settings.reportDelayMillis, () => {
      this.#cancelExitWait = null;
      this.#report();
    });
  }

  #startQueued(): void {
    if (!this.isLed || !this.#tasks.isListed) return;
    for (const start of this.#queued.takeDue()) this.#startTask(start);
    this.#earlyStarts.send(this.#queued.queues(), (id) => this.#queued.startOf(id));
  }

  #register(): void {
    const { drivers } = this.#tasks;
    if (drivers === null || this.#isRegistering || !this.#isRunning) return;
    const { registration, nodeId, controlLink, logger, onRejected } = this.#options;
    this.#isRegistering = true;
    this.#reportedSettings = changeableOf(registration);
    const timeLeftMillis = this.#options.departure?.timeLeftMillis;
    const node = withDrivers({ ...registration, nodeId, timeLeftMillis }, drivers);
    controlLink.register(node, (registered) => {
      this.#isRegistering = false;
      this.#isRegistered = registered.ok;
      if (registered.ok) {
        this.#listen();
        return;
      }
      const { code, message, hint } = registered.error;
      if (code === "refused" || code === INSTANCE_IS_COPY) {
        onRejected(registered.error);
        return;
      }
      logger.log("warn", `not registered: ${message}`, { hint });
      this.#later(() => this.#register());
    });
  }

  /** Only one call at a time long-polls for work. */
  #listen(): void {
    if (this.#isListening || !this.#isReady()) return;
    if (changeableOf(this.#options.registration) !== this.#reportedSettings) this.#register();
    this.#isListening = true;
    const { settings, idlePollMillis = settings.heartbeatMillis } = this.#options;
    const pollMillis = this.isBusy ? settings.heartbeatMillis : idlePollMillis;
    this.#beat(this.#wasGranted ? pollMillis : 0, (isNew) => {
      this.#isListening = false;
      // An immediate response with nothing new means that its orders are already in progress.
      if (isNew) this.#listenAgain();
      else this.#later(() => this.#listen());
    });
  }

  /** A poll now would only return the starts that the task host has not reported yet. */
  #listenAgain(): void {
    if (this.#isListening) return;
    if (this.#tasks.starting.size > 0 && this.#expectsQuickExit) this.#awaitExit();
    else this.#listen();
  }

  /** Reports changes, in the next poll if none is open. Those during a report follow after it. */
  #report(): void {
    this.#hasChanges = true;
    if (this.#isReporting || !this.#isReady()) return;
    if (this.#reportDelay.defers(this.#queued.turns())) return;
    this.#reportDelay.onSent();
    this.#isReporting = true;
    this.#options.timers.soon(() => {
      this.#hasChanges = false;
      if (!this.#isListening) {
        this.#isReporting = false;
        this.#listen();
        return;
      }
      this.#beat(0, () => {
        this.#isReporting = false;
        // The reports may free slots, and only a poll learns of new work at once.
        this.#listenAgain();
        if (this.#hasChanges) this.#report();
      });
    });
  }

  #isReady(): boolean {
    return this.#isRunning && this.#isRegistered && this.#tasks.isListed;
  }

  /** `done` is passed whether there were new orders, or none after the full wait. */
  #beat(waitMillis: number, done: (isNew: boolean) => void): void {
    const { clock, link, nodeId, registration, stats, departure } = this.#options;
    const sentAtMillis = clock.monotonicMillis();
    this.#cancelExitWait?.();
    this.#cancelExitWait = null;
    const rejected = this.#rejected;
    this.#rejected = [];
    if (rejected.length > 0) this.#gaveUpAtMillis = sentAtMillis;
    const tasks = [...rejected, ...this.#tasks.open.values()].slice(0, TASKS_REPORTED_MAX);
    departure?.review(this.isBusy);
    const agent = {
      ...stats(),
      version: registration.version,
      waitMillis,
      queued: this.#queued.attemptIds(),
      leaseBoundIndex: this.#hostLease.boundIndex,
      leaveWithinMillis: departure?.leaveWithinMillis,
      challenge: this.#challenge,
    };
    link.holdTasks({ nodeId, instance: this.#instance, tasks, agent }, (answer) => {
      if (!this.#isRunning) return;
      if (!this.isLed) this.#withdrawStarts();
      const isGranted = answer.ok && answer.value.granted;
      this.#wasGranted = isGranted;
      if (isGranted) this.#ledAtMillis = sentAtMillis;
      const hasWaited = clock.monotonicMillis() - sentAtMillis >= waitMillis;
      const isNew = isGranted && this.#applyOrders(answer.value, sentAtMillis);
      if (isGranted) this.#forgetRejections(answer.value, rejected);
      this.#onRejection(answer);
      done(isGranted && (isNew || hasWaited));
    });
  }

  /** The lease has expired, so the cluster may give these attempts to other nodes. */
  #withdrawStarts(): void {
    this.#hasStarts = false;
    this.#queued.clear();
    this.#pendingStarts.withdraw(() => true);
  }

  /** The leader does not know this node, or considers it lost, so the node registers again. */
  #onRejection(answer: Result<HostOrders, NlError>): void {
    if (answer.ok ? !answer.value.granted : answer.error.code === "refused") this.#register();
  }

  /** Returns true if any order was not already in progress. */
  #applyOrders(orders: HostOrders, sentAtMillis: number): boolean {
    const { taskHost, settings, onServers, clock } = this.#options;
    const { termAfterMillis } = settings;
    const { servers, stops, declines, settled, starts } = orders;
    onServers(servers);
    this.#challenge = orders.challenge;
    this.#hasStarts = starts.length > 0;
    this.#hostLease.observe(orders.exemption);
    this.#hostLease.renew(sentAtMillis, servers);
    for (const stop of stops) taskHost.stopTask(stop, () => {});
    this.#rejected = reportRejected(orders, this.#tasks.givenUp);
    for (const declined of declines) {
      this.#queued.drop(declined.attemptId);
      taskHost.decline(declined, () => {});
    }
    for (const attemptId of settled) this.#tasks.settle(attemptId, clock.monotonicMillis());
    // A task that has been removed since could start a second time.
    const isStale = clock.monotonicMillis() - sentAtMillis >= termAfterMillis;
    const current = isStale || sentAtMillis < this.#gaveUpAtMillis ? [] : starts;
    const due = current.filter(({ request: { attemptId } }) => this.#tasks.mayBegin(attemptId));
    const fresh = due.filter(
      ({ request: { attemptId } }) =>
        !(this.#tasks.wasRejected(attemptId) || this.#queued.has(attemptId)),
    );
    for (const start of this.#queued.take(due, orders.queues)) this.#startTask(start);
    this.#startQueued();
    this.#removeOutdated();
    this.#removeReleased();
    return fresh.length + settled.length > 0;
  }

  /** The leader keeps listing each unreported attempt for as long as it is assigned here. */
  #forgetRejections({ starts, declines }: HostOrders, reported: readonly TaskStatus[]): void {
    const named = [...starts.map(({ request }) => request), ...declines, ...reported];
    const wanted = new Set(named.map(({ attemptId }) => attemptId));
    this.#tasks.retainRejections((attemptId) => wanted.has(attemptId));
  }

  #startTask(start: TaskStart): void {
    this.#pendingStarts.start(start, () => ({ attempt: start.request.attemptId }));
  }

  #removeOutdated(): void {
    const { settings, clock, taskHost } = this.#options;
    const since = clock.monotonicMillis() - settings.finishedKeptMillis;
    for (const attemptId of [...this.#tasks.outdated(settings.finishedKept, since)]) {
      taskHost.removeTask(attemptId, (removed) => {
        if (removed.ok) this.#tasks.remove(attemptId);
      });
    }
  }

  /** One batch at a time. A failed removal is repeated after the next heartbeat. */
  #removeReleased(): void {
    if (this.#removing > 0 || !this.#isRunning) return;
    let hasFailed = false;
    for (const attemptId of this.#tasks.firstReleased()) {
      // The host's record of the attempt is what keeps a pending start from running it.
      if (this.#pendingStarts.has(attemptId)) continue;
      this.#removing += 1;
      this.#options.taskHost.removeTask(attemptId, (removed) => {
        this.#removing -= 1;
        if (removed.ok) this.#tasks.remove(attemptId);
        hasFailed ||= !removed.ok;
        if (!hasFailed) this.#removeReleased();
      });
    }
  }

  #later(callback: () => void): void {
    const { timers, settings } = this.#options;
    timers.after(settings.slowStartMillis, () => {
      if (this.#isRunning) callback();
    });
  }
}

const changeableOf = ({ slots, labels }: RemoteExecutorOptions["registration"]): string =>
  JSON.stringify([slots, labels]);
