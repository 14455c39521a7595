import { pollDelayMillis } from "../lib/time/poll-delay.ts";
import { type AttemptId, type NodeId, parseAttemptId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { traceIdOf } from "../model/jobs/trace-ids.ts";
import { SteadyTime } from "../model/node/steady-time.ts";
import type { ControlLink } from "../platform/control-link.ts";
import type { Ports } from "../platform/ports.ts";
import type { TaskHost, TaskHostEvent, TaskRequest } from "../platform/task-host.ts";
import type { Attempt, ClusterView, SpecRecord } from "../state/cluster-state.ts";
import type { AttemptReport, RegisterNode } from "../state/command.ts";
import type { Fact } from "../state/fact.ts";
import { changesExemption } from "../state/nodes/lease-exemption.ts";
import { EarlyStarts } from "./early-starts.ts";
import { HeartbeatSender } from "./heartbeat-sender.ts";
import { Lease } from "./lease.ts";
import { Pace } from "./pace.ts";
import { PendingStarts } from "./pending-starts.ts";
import { type Action, declineOf, mayStart, reconcile } from "./reconcile.ts";
import { Registration } from "./registration.ts";
import { reportCalls } from "./report.ts";
import { ReportDelay } from "./report-delay.ts";
import type { ExecutorSettings } from "./settings.ts";
import { queueOrdersOf, slotTurns } from "./slot-turns.ts";
import { taskRequest } from "./task-request.ts";
import { TaskTable } from "./task-table.ts";
import { wantedAttempts } from "./wanted-attempts.ts";

/** The replicated state as this node has applied it. On a server, that is its own replica. */
type ClusterFeed = {
  /** The current view. Installing a snapshot replaces it. */
  readonly view: ClusterView;
  /** Returns a function that unsubscribes. */
  subscribe(listener: {
    /** Called after every applied batch, even one without facts. */
    readonly onFacts: (facts: readonly Fact[]) => void;
    /** Called after a snapshot is installed, when anything may have changed. */
    readonly onRestored: () => void;
  }): () => void;
};

/** The monotonic clock must be the task host's: milliseconds since boot, including suspend. */
export type ExecutorOptions = Ports & {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  /** This node's registration, without its drivers, which the task host reports. */
  readonly registration: Omit<RegisterNode, "nodeId" | "drivers">;
  readonly feed: ClusterFeed;
  /** The decoded spec of a job: `specOf` of the state. */
  readonly specOf: (record: SpecRecord) => JobSpec;
  readonly taskHost: TaskHost;
  readonly controlLink: ControlLink;
  /** The machine's current resource usage, sent with heartbeats. */
  readonly stats: () => { readonly memoryUsedBytes: number; readonly cpuUsedMillis: number };
  /** Called if this node's state differs from the majority's and can no longer be trusted. */
  readonly onOutvoted: () => void;
  readonly settings: ExecutorSettings;
};

/** Makes this machine's tasks match its assigned attempts: observe, reconcile, act, report. */
export class Executor {
  readonly #options: ExecutorOptions;
  readonly #tasks = new TaskTable();
  readonly #pendingStarts: PendingStarts;
  readonly #earlyStarts: EarlyStarts;
  readonly #lease: Lease;
  readonly #hostPace: Pace;
  readonly #reportPace: Pace;
  readonly #removalPace: Pace;
  readonly #reportDelay: ReportDelay;
  readonly #heartbeats: HeartbeatSender;
  readonly #registration: Registration;
  /** The local wall clock may be far off. It is read once, and used until the log has a time. */
  #time: SteadyTime;
  #cancelHostWait: (() => void) | null = null;
  #isTurnDue = false;
  #isRunning = false;
  #cancelPoll: () => void = () => {};
  #unsubscribe: () => void = () => {};

  constructor(options: ExecutorOptions) {
    const { settings, random } = options;
    this.#options = options;
    const { clock } = options;
    this.#time = new SteadyTime(clock.now(), clock.monotonicMillis());
    this.#pendingStarts = new PendingStarts(options, this.#tasks);
    this.#earlyStarts = new EarlyStarts(this.#tasks, this.#pendingStarts);
    this.#lease = new Lease(settings.termAfterMillis);
    this.#hostPace = new Pace(settings, random);
    this.#reportPace = new Pace(settings, random);
    this.#removalPace = new Pace(settings, random);
    const wake = (): void => this.#wake();
    this.#reportDelay = new ReportDelay(options, "server", wake);
    this.#heartbeats = new HeartbeatSender(options, this.#tasks, this.#lease, wake);
    const beat = (): void => this.#heartbeats.beatNow();
    this.#registration = new Registration(options, this.#tasks, beat);
  }

  start(): void {
    this.#isRunning = true;
    this.#unsubscribe = this.#options.feed.subscribe({
      onFacts: (facts) => this.#onFacts(facts),
      onRestored: () => this.#onRestored(),
    });
    this.#options.taskHost.start((event) => this.#onTaskHost(event));
    this.#heartbeats.beatNow();
    this.#scheduleReconcile();
  }

  /** Tasks keep running. The agent adopts them when it restarts. */
  stop(): void {
    this.#isRunning = false;
    this.#unsubscribe();
    this.#cancelPoll();
    this.#heartbeats.stop();
    this.#cancelHostWait?.();
    this.#registration.stop();
    this.#options.taskHost.stop();
  }

  /** True while this node may start attempts. */
  holdsLease(): boolean {
    const { clock, feed } = this.#options;
    return this.#lease.mayAct(clock.monotonicMillis(), feed.view.appliedIndex);
  }

  /** After a snapshot is installed, this node's attempts may be entirely different. */
  #onRestored(): void {
    this.#tasks.releaseUnknown((id) => this.#options.feed.view.attempt(id) !== undefined);
    this.#heartbeats.trigger();
    this.#registration.trigger();
    this.#registration.consider();
    this.#wake();
  }

  #onFacts(facts: readonly Fact[]): void {
    this.#heartbeats.trigger();
    this.#registration.trigger();
    if (this.#lease.hasCaughtUp && facts.length > 0) {
      const { feed, clock } = this.#options;
      this.#time = new SteadyTime(feed.view.appliedAt, clock.monotonicMillis());
    }
    for (const fact of facts) {
      if (fact.kind === "job-removed") this.#tasks.release(fact.jobId, fact.attempts);
    }
    if (facts.some(changesExemption)) this.#heartbeats.beatNow();
    if (this.#lease.isAhead || facts.some((fact) => this.#concerns(fact))) this.#wake();
  }

  #concerns(fact: Fact): boolean {
    const { nodeId, feed } = this.#options;
    switch (fact.kind) {
      case "attempt-changed":
      case "attempt-recalled":
      case "node-changed":
      case "node-removed":
        return fact.nodeId === nodeId;
      case "job-changed":
        // A pending job has no live attempt. The end of its last attempt is a separate fact.
        return fact.state !== "pending" && feed.view.jobs.get(fact.jobId)?.run?.nodeId === nodeId;
      case "job-removed":
        return this.#tasks.hasReleased;
      case "stale-ignored":
      case "members-changed":
      case "join-token-changed":
      case "record-changed":
      case "feature-level-raised":
        return false;
    }
  }

  #onTaskHost(event: TaskHostEvent): void {
    if (!this.#isRunning) return;
    this.#tasks.take(event);
    if (event.kind === "connected") {
      this.#cancelHostWait?.();
      this.#cancelHostWait = null;
      this.#heartbeats.renewHostAgain();
      this.#registration.consider();
    }
    if (event.kind === "disconnected") {
      this.#options.logger.log("warn", "the task host is not connected", { why: event.detail });
      this.#hostPace.clear();
      this.#removalPace.clear();
      this.#awaitTaskHost();
    }
    this.#wake();
  }

  /** A node whose task host stays away registers without drivers, so that it gets no more jobs. */
  #awaitTaskHost(): void {
    const { timers, settings } = this.#options;
    this.#cancelHostWait ??= timers.after(settings.termAfterMillis, () =>
      this.#onTaskHost({ kind: "drivers", drivers: [] }),
    );
  }

  #wake(): void {
    if (this.#isTurnDue || !this.#isRunning) return;
    this.#isTurnDue = true;
    this.#options.timers.soon(() => this.#turn());
  }

  #scheduleReconcile(): void {
    this.#registration.consider();
    this.#wake();
    const { clock, timers, settings } = this.#options;
    const millis = pollDelayMillis(clock.monotonicMillis(), settings.pollMillis);
    this.#cancelPoll = timers.after(millis, () => this.#scheduleReconcile());
  }

  #turn(): void {
    this.#isTurnDue = false;
    if (!this.#isRunning) return;
    const { feed, nodeId, clock } = this.#options;
    const mayAct = this.holdsLease();
    if (!this.#lease.hasCaughtUp) return;
    const attempts = wantedAttempts(feed.view, {
      nodeId,
      tasks: this.#tasks.open,
      specOf: this.#options.specOf,
    });
    const queues = queueOrdersOf(feed.view, nodeId);
    const turns = slotTurns(queues, (id) => this.#tasks.hasEnded(id));
    const drain = feed.view.nodes.get(nodeId)?.drain ?? null;
    const actions = reconcile({
      nodeId,
      attempts,
      tasks: this.#tasks.open,
      starting: this.#tasks.starting,
      givenUp: this.#tasks.givenUp,
      waiting: turns.waiting,
      isListed: this.#tasks.isListed,
      mayAct,
      drain,
      appliedIndex: feed.view.appliedIndex,
      now: this.#time.at(feed.view.appliedAt, clock.monotonicMillis()),
    });
    const isKnown = (id: AttemptId): boolean => attempts.has(id) || this.#tasks.open.has(id);
    this.#tasks.retainRejections(isKnown);
    this.#hostPace.retain(isKnown);
    this.#reportPace.retain(isKnown);
    this.#removalPace.retain((id) => this.#tasks.has(id));
    const isWanted = (id: AttemptId): boolean => mayAct && attempts.get(id)?.phase === "live";
    this.#pendingStarts.withdraw((id) => !(isWanted(id) || this.#tasks.has(id)));
    const isDeferred = this.#reportDelay.defers(turns);
    this.#perform(isDeferred ? actions.filter(({ kind }) => kind !== "report") : actions);
    if (mayAct && this.#tasks.isListed) {
      this.#earlyStarts.send(queues, (id) => {
        const wanted = attempts.get(id);
        const request = wanted && mayStart(wanted, drain) && this.#requestOf(wanted.attempt);
        return request ? { request } : null;
      });
    }
    this.#removeOutdated();
  }

  #perform(actions: readonly Action[]): void {
    const reports: AttemptReport[] = [];
    for (const action of actions) {
      if (action.kind === "report") this.#collect(action.report, reports);
      else this.#act(action);
    }
    for (const call of reportCalls(reports)) this.#send(call);
  }

  #act(action: Exclude<Action, { kind: "report" }>): void {
    switch (action.kind) {
      case "start":
        this.#startTask(action.attempt);
        break;
      case "decline":
        this.#decline(action.attempt);
        break;
      case "stop":
        this.#stopTask(action);
        break;
      case "settle":
        this.#tasks.settle(action.attemptId, this.#options.clock.monotonicMillis());
        break;
      case "remove":
        this.#removeTask(action.attemptId);
        break;
    }
  }

  #requestOf(attempt: Attempt): TaskRequest | null {
    return taskRequest(this.#options.feed.view, attempt, this.#options);
  }

  #startTask(attempt: Attempt): void {
    const { clock } = this.#options;
    if (!this.#hostPace.takeDue(attempt.id, "start", clock.monotonicMillis())) return;
    const request = this.#requestOf(attempt);
    if (request === null) return;
    this.#pendingStarts.start({ request }, () => this.#named(attempt.id));
    this.#heartbeats.renewHost();
  }

  #decline(attempt: Attempt): void {
    const { feed, taskHost, specOf, logger, clock } = this.#options;
    const attemptId = attempt.id;
    const job = feed.view.jobs.get(attempt.jobId);
    if (job === undefined) return;
    if (!this.#hostPace.takeDue(attemptId, "decline", clock.monotonicMillis())) return;
    // Giving up counts as a loss, so an attempt that could still move for free waits for the host.
    const mayMove = attempt.state === "assigned" && job.run?.cancelRequestedAt === null;
    const timeoutMillis = mayMove ? specOf(job.spec).startTimeoutMillis : 0;
    taskHost.decline(declineOf(attempt), (declined) => {
      if (declined.ok) return;
      const { kind, detail } = declined.error;
      const fields = { ...this.#named(attemptId), kind, detail };
      logger.log("warn", "cannot decline an attempt", fields);
      // An early start may still reach the host.
      if (kind === "unavailable" || this.#pendingStarts.has(attemptId)) return;
      const nowMillis = clock.monotonicMillis();
      this.#tasks.reject({ attemptId, call: null, detail, nowMillis, timeoutMillis });
      this.#wake();
    });
  }

  /** Log fields that identify an attempt and its trace. */
  #named(attemptId: AttemptId): { readonly attempt: string; readonly trace?: string } {
    const { feed, specOf } = this.#options;
    const job = feed.view.jobs.get(parseAttemptId(attemptId).jobId);
    if (job === undefined) return { attempt: attemptId };
    return { attempt: attemptId, trace: traceIdOf(job.id, specOf(job.spec).env) };
  }

  #stopTask(action: Extract<Action, { kind: "stop" }>): void {
    const { attemptId, reason, graceMillis } = action;
    const { taskHost, logger, clock } = this.#options;
    if (!this.#hostPace.takeDue(attemptId, `stop ${reason}`, clock.monotonicMillis())) return;
    taskHost.stopTask({ attemptId, reason, graceMillis }, (stopped) => {
      if (stopped.ok) return;
      const { kind, detail } = stopped.error;
      logger.log("warn", "cannot stop a task", { ...this.#named(attemptId), kind, detail });
      this.#hostPace.onFailed(attemptId, clock.monotonicMillis());
    });
  }

  #collect(report: AttemptReport, reports: AttemptReport[]): void {
    const { clock, settings } = this.#options;
    const now = clock.monotonicMillis();
    const { attemptId, phase, detail } = report;
    const [what, timeout] =
      phase === "starting" ? [`${phase} ${detail}`, settings.slowStartMillis] : [phase, 0];
    if (this.#reportPace.takeDue(attemptId, what, now, timeout)) reports.push(report);
  }

  /** A report is repeated until the local replica shows it. A response alone is no proof. */
  #send(reports: readonly AttemptReport[]): void {
    const { controlLink, clock, timers, settings } = this.#options;
    this.#reportDelay.onSent();
    controlLink.report(reports, (reported) => {
      if (reported.ok) return;
      const now = clock.monotonicMillis();
      for (const { attemptId } of reports) this.#reportPace.onFailed(attemptId, now);
      timers.after(settings.failedCallMillis, () => this.#wake());
    });
  }

  #removeOutdated(): void {
    if (!this.#tasks.isListed) return;
    const { finishedKept, finishedKeptMillis } = this.#options.settings;
    const since = this.#options.clock.monotonicMillis() - finishedKeptMillis;
    for (const attemptId of [...this.#tasks.outdated(finishedKept, since)]) {
      this.#removeTask(attemptId);
    }
    for (const attemptId of this.#tasks.firstReleased()) {
      this.#removeTask(attemptId);
    }
  }

  /** The task stays in the table until the host has removed it, which can fail on a full disk. */
  #removeTask(attemptId: AttemptId): void {
    const { taskHost, logger, clock } = this.#options;
    // The host's record of the attempt is what keeps a pending start from running it.
    if (this.#pendingStarts.has(attemptId)) return;
    if (!this.#removalPace.takeDue(attemptId, "remove", clock.monotonicMillis())) return;
    taskHost.removeTask(attemptId, (removed) => {
      if (removed.ok) {
        this.#tasks.remove(attemptId);
        if (this.#tasks.hasReleased) this.#wake();
        return;
      }
      const { kind, detail } = removed.error;
      logger.log("warn", "cannot remove a task", { ...this.#named(attemptId), kind, detail });
    });
  }
}
