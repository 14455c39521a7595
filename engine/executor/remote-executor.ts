import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { AttemptId, NodeId } from "../model/ids.ts";
import type { Clock } from "../platform/clock.ts";
import type { ControlLink } from "../platform/control-link.ts";
import type { HostLink, HostOrders, TaskStart, WorkerBeat } from "../platform/host-link.ts";
import type { LinkedNode } from "../platform/leader-link.ts";
import type { Logger } from "../platform/logger.ts";
import type { TaskHost, TaskHostEvent, TaskStatus } from "../platform/task-host.ts";
import type { Timers } from "../platform/timers.ts";
import type { RegisterNode } from "../state/command.ts";
import { PendingStarts } from "./pending-starts.ts";
import { reportRejected } from "./report-rejected.ts";
import type { ExecutorSettings } from "./settings.ts";
import { TaskTable } from "./task-table.ts";

export type RemoteExecutorOptions = {
  readonly nodeId: NodeId;
  /** What this node is; its drivers are the task host's to say. */
  readonly registration: Omit<RegisterNode, "nodeId" | "drivers">;
  readonly taskHost: TaskHost;
  readonly link: HostLink;
  readonly controlLink: Pick<ControlLink, "register">;
  /** Its monotonic clock is the task host's: milliseconds since boot, counting suspend. */
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly stats: () => Pick<WorkerBeat, "memoryUsedBytes" | "cpuUsedMillis" | "lowDisk">;
  /** Where the cluster is just now. */
  readonly onServers: (servers: readonly LinkedNode[]) => void;
  /** The cluster does not take this node, and never will: it was removed, or is too old. */
  readonly onRefused: (rejection: NlError) => void;
  readonly settings: ExecutorSettings;
};

/** Ends that are told in one beat, oldest first; the next one tells the next ones. */
const TASKS_TOLD_MAX = 500;

/**
 * The executor of a node without a replicated state. It tells the leader what its task host holds,
 * and does what comes back: one call waits for work, others leave when a task has changed. Orders may
 * come twice or late: the host starts an attempt once, and only while the lease holds.
 */
export class RemoteExecutor {
  readonly #options: RemoteExecutorOptions;
  readonly #tasks = new TaskTable();
  readonly #pendingStarts = new PendingStarts();
  #isRunning = false;
  #isRegistered = false;
  #isRegistering = false;
  #isListening = false;
  #isTelling = false;
  #hasNews = false;
  /** What a reload may change, as the leader knows it. */
  #told = "";
  #ledAtMillis = Number.NEGATIVE_INFINITY;
  /** Of what the host does not take: for the next beat. */
  #refused: readonly TaskStatus[] = [];
  /** When such an attempt was last reported. The answer to an earlier beat may still order its start. */
  #gaveUpAtMillis = Number.NEGATIVE_INFINITY;

  constructor(options: RemoteExecutorOptions) {
    this.#options = options;
  }

  start(): void {
    this.#isRunning = true;
    this.#options.taskHost.start((event) => this.#onTaskHost(event));
  }

  /** The tasks go on; the next life of this agent adopts them. */
  stop(): void {
    this.#isRunning = false;
    this.#options.taskHost.stop();
  }

  /** A leader answers it, so it may start what it is given. */
  get isLed(): boolean {
    const { clock, settings } = this.#options;
    return clock.monotonicMillis() - this.#ledAtMillis < settings.termAfterMillis;
  }

  /** Which attempt of a job runs here; null = none. */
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
    if (event.kind === "task") this.#tell();
  }

  #register(): void {
    const { drivers } = this.#tasks;
    if (drivers === null || this.#isRegistering || !this.#isRunning) return;
    const { registration, nodeId, controlLink, logger, onRefused } = this.#options;
    const usable = drivers.filter((driver) => driver.usable).map((driver) => driver.name);
    this.#isRegistering = true;
    this.#told = changeableOf(registration);
    controlLink.register({ ...registration, nodeId, drivers: usable }, (registered) => {
      this.#isRegistering = false;
      this.#isRegistered = registered.ok;
      if (registered.ok) {
        this.#listen();
        return;
      }
      const { code, message, hint } = registered.error;
      if (code === "refused") {
        onRefused(registered.error);
        return;
      }
      logger.log("warn", `not registered: ${message}`, { hint });
      this.#later(() => this.#register());
    });
  }

  /** One call at a time waits for work. */
  #listen(): void {
    if (this.#isListening || !this.#isReady()) return;
    if (changeableOf(this.#options.registration) !== this.#told) this.#register();
    this.#isListening = true;
    this.#beat(this.#options.settings.heartbeatMillis, (isNew) => {
      this.#isListening = false;
      // Nothing new, and yet an answer at once: what was ordered is under way.
      if (isNew) this.#listen();
      else this.#later(() => this.#listen());
    });
  }

  /** What has changed is told at once; what changes meanwhile, right after. */
  #tell(): void {
    this.#hasNews = true;
    if (this.#isTelling || !this.#isReady()) return;
    this.#isTelling = true;
    this.#options.timers.soon(() => {
      this.#hasNews = false;
      this.#beat(0, () => {
        this.#isTelling = false;
        if (this.#hasNews) this.#tell();
      });
    });
  }

  #isReady(): boolean {
    return this.#isRunning && this.#isRegistered && this.#tasks.isListed;
  }

  /** `done` hears whether something new came, or nothing after the whole wait. */
  #beat(waitMillis: number, done: (isNew: boolean) => void): void {
    const { clock, link, nodeId, registration, stats } = this.#options;
    const sentAtMillis = clock.monotonicMillis();
    const refused = this.#refused;
    this.#refused = [];
    if (refused.length > 0) this.#gaveUpAtMillis = sentAtMillis;
    const tasks = [...refused, ...this.#tasks.open.values()].slice(0, TASKS_TOLD_MAX);
    const agent = { ...stats(), version: registration.version, waitMillis };
    link.holdTasks({ nodeId, tasks, agent }, (answer) => {
      if (!this.#isRunning) return;
      if (!this.isLed) this.#withdrawStarts();
      const isGranted = answer.ok && answer.value.granted;
      if (isGranted) this.#ledAtMillis = sentAtMillis;
      const hasWaited = clock.monotonicMillis() - sentAtMillis >= waitMillis;
      const isNew = isGranted && this.#obey(answer.value, sentAtMillis);
      if (isGranted) this.#forgetRejections(answer.value, refused);
      this.#whenRefused(answer);
      done(isGranted && (isNew || hasWaited));
    });
  }

  /** The lease has expired, so the cluster may give these attempts to other nodes. */
  #withdrawStarts(): void {
    for (const declined of this.#pendingStarts.declines().values()) {
      this.#options.taskHost.decline(declined, () => {});
    }
  }

  /** The leader does not know this node, or not as alive: it says again what it is. */
  #whenRefused(answer: Result<HostOrders, NlError>): void {
    if (answer.ok ? !answer.value.granted : answer.error.code === "refused") this.#register();
  }

  /** True when there was something that is not under way already. */
  #obey(orders: HostOrders, sentAtMillis: number): boolean {
    const { taskHost, settings, onServers, clock } = this.#options;
    const { termAfterMillis, killAfterMillis } = settings;
    const { servers, stops, declines, settled, starts } = orders;
    onServers(servers);
    taskHost.renewLease({
      sentAtBootMillis: sentAtMillis,
      termAfterMillis,
      killAfterMillis,
      servers,
    });
    for (const stop of stops) taskHost.stopTask(stop, () => {});
    this.#refused = reportRejected(orders, this.#tasks.givenUp);
    for (const declined of declines) taskHost.decline(declined, () => {});
    for (const attemptId of settled) this.#tasks.settle(attemptId, clock.monotonicMillis());
    const current = sentAtMillis < this.#gaveUpAtMillis ? [] : starts;
    const due = current.filter(({ request: { attemptId } }) => this.#tasks.mayBegin(attemptId));
    const fresh = due.filter(({ request }) => !this.#tasks.wasRefused(request.attemptId));
    for (const start of due) this.#startTask(start);
    this.#removeOutdated();
    return fresh.length + settled.length > 0;
  }

  /** The leader names every attempt that it was not told of, for as long as it is wanted here. */
  #forgetRejections({ starts, declines }: HostOrders, told: readonly TaskStatus[]): void {
    const named = [...starts.map(({ request }) => request), ...declines, ...told];
    const wanted = new Set(named.map(({ attemptId }) => attemptId));
    this.#tasks.retainRejections((attemptId) => wanted.has(attemptId));
  }

  #startTask({ request, secrets }: TaskStart): void {
    const { taskHost, logger, clock } = this.#options;
    const { attemptId, spec } = request;
    const call = this.#tasks.begin(attemptId);
    const returned = this.#pendingStarts.add(request);
    taskHost.startTask(
      request,
      (started) => {
        returned();
        if (started.ok) return;
        const { kind, detail } = started.error;
        logger.log("warn", "cannot submit a task to the task host", {
          attempt: attemptId,
          kind,
          detail,
        });
        // Unavailable: only the host's next list can tell whether it has the task.
        if (kind === "unavailable") return;
        const nowMillis = clock.monotonicMillis();
        const patienceMillis = spec.startTimeoutMillis;
        this.#tasks.refuse({ attemptId, call, detail, nowMillis, patienceMillis });
      },
      secrets,
    );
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

  #later(callback: () => void): void {
    const { timers, settings } = this.#options;
    timers.after(settings.slowStartMillis, () => {
      if (this.#isRunning) callback();
    });
  }
}

const changeableOf = ({ slots, labels }: RemoteExecutorOptions["registration"]): string =>
  JSON.stringify([slots, labels]);
