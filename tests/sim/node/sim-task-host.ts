import { err, ok } from "../../../engine/lib/result.ts";
import type { AttemptId, NodeId } from "../../../engine/model/ids.ts";
import { NOTHING_RAN } from "../../../engine/model/jobs/run-facts.ts";
import type { Done } from "../../../engine/platform/completion.ts";
import type { HostLink } from "../../../engine/platform/host-link.ts";
import {
  type Declined,
  type DriverStatus,
  isFenced,
  type Lease,
  type TaskHost,
  type TaskHostError,
  type TaskHostEvent,
  type TaskRequest,
  type TaskStatus,
} from "../../../engine/platform/task-host.ts";
import { LeaseProxy } from "../../../engine/task-host/lease/lease-proxy.ts";
import { LeaseWatch } from "../../../engine/task-host/lease/lease-watch.ts";
import { WaitingStarts } from "../../../engine/task-host/tasks/waiting-starts.ts";
import type { TaskEvent } from "../checker.ts";
import type { SimClock, SimProcess } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { VirtualTime } from "../world/virtual-time.ts";
import { SimTask } from "./sim-task.ts";

export type SimTaskHostOptions = {
  readonly nodeId: NodeId;
  readonly time: VirtualTime;
  readonly random: SimRandom;
  readonly clock: SimClock;
  /** Null: it is of a version that cannot speak for its agent. */
  readonly link: HostLink | null;
  /** The host unpacks the inputs of a task that will run. False: one of them is damaged. */
  readonly unpack: (request: TaskRequest) => boolean;
  /** The host deletes a finished task, with its output and files. */
  readonly onForgotten: (task: SimTask) => void;
  readonly onStarted: (task: TaskEvent) => void;
  readonly onEnded: (task: TaskEvent) => void;
};

type Agent = { readonly process: SimProcess; readonly onEvent: (event: TaskHostEvent) => void };

const CALL_MILLIS_MAX = 2;
/** Makes sure that the clock has passed a deadline when its timer fires. */
const ROUNDING_MILLIS = 1e-6;
/** Longer than a node takes to learn that its lease has expired. */
const RECOVERY_PROGRAM_MILLIS = 1_000;

/** In a job's `env`: how long the agent downloads its input before the start reaches the host. */
export const DOWNLOAD_MILLIS = "DOWNLOAD_MILLIS";

const DRIVERS: readonly DriverStatus[] = [
  { name: "plain", usable: true, detail: "simulated", limits: [] },
];

/**
 * The process that holds a machine's tasks. It outlives the agent, enforces the lease on its own,
 * and its journal outlives it: a task it once knew is never started again.
 */
export class SimTaskHost {
  readonly #options: SimTaskHostOptions;
  readonly #tasks = new Map<AttemptId, SimTask>();
  readonly #declined = new Map<AttemptId, TaskStatus>();
  readonly #leaseProxy: LeaseProxy | null;
  readonly #waiting: WaitingStarts;
  /** The lease proxy makes no calls. */
  isPaused = false;
  #lease = new LeaseWatch();
  #cancelEnforce: () => void = () => {};
  #agent: Agent | null = null;
  #isUp = true;
  #isCrashing = false;
  #areFaultsStopped = false;
  #programMillisMax = Number.POSITIVE_INFINITY;
  #stalledUntilMillis = 0;

  constructor(options: SimTaskHostOptions) {
    this.#options = options;
    this.#leaseProxy = this.#createLeaseProxy();
    const { time, clock } = options;
    this.#waiting = new WaitingStarts({
      hasEnded: (id) => this.#declined.has(id) || this.#tasks.get(id)?.hasEnded === true,
      nowMillis: () => clock.monotonicMillis(),
      after: (millis, callback) => time.after(clock.trueMillis(millis), callback),
    });
  }

  /** The connection of one agent life. */
  connect(process: SimProcess): TaskHost {
    const downloads = new Map<AttemptId, number>();
    const call = (done: Done<void, TaskHostError>, action: () => TaskHostError | null): void => {
      this.#options.time.after(this.#delayMillis(), () => this.#answer(process, done, action));
    };
    return {
      start: (onEvent) => {
        this.#agent = { process, onEvent };
        if (this.#isUp) this.#list();
      },
      startTask: (request, done) => {
        const { time } = this.#options;
        const readyAt =
          downloads.get(request.attemptId) ??
          time.now + Number(request.spec.env[DOWNLOAD_MILLIS] ?? 0);
        downloads.set(request.attemptId, readyAt);
        const start = (): void => call(done, () => this.#start(request));
        if (readyAt > time.now && !this.#areFaultsStopped) time.after(readyAt - time.now, start);
        else start();
      },
      startInTurn: (request, turn, done) => {
        const { time } = this.#options;
        const answer = (): void => void time.after(this.#delayMillis(), () => process.run(done));
        const finish = (isDue: boolean): void => {
          if (isDue && this.#isUp && !process.isDead) this.#start(request);
          else if (this.#isCrashing) this.#loseIntent(request);
          answer();
        };
        const hasInputs = request.spec.upload !== "" || request.spec.after.length > 0;
        if (hasInputs || DOWNLOAD_MILLIS in request.spec.env) answer();
        else
          time.after(this.#delayMillis(), () => this.#waiting.add(request.attemptId, turn, finish));
      },
      stopTask: ({ attemptId, reason, graceMillis }, done) =>
        call(done, () => {
          this.#tasks.get(attemptId)?.stop(reason, graceMillis);
          return null;
        }),
      decline: (declined, done) =>
        call(done, () => {
          this.#decline(declined);
          return null;
        }),
      removeTask: (attemptId, done) =>
        call(done, () => {
          const task = this.#tasks.get(attemptId);
          if (task?.hasEnded && this.#tasks.delete(attemptId)) this.#options.onForgotten(task);
          this.#declined.delete(attemptId);
          return null;
        }),
      renewLease: (lease, onApplied = () => {}) => {
        this.#options.time.after(this.#delayMillis(), () => {
          if (this.#isUp) this.#leaseProxy?.onLease(lease);
          this.#renew(lease);
          if (this.#isUp) process.arrive(onApplied);
        });
      },
      stop: () => {
        this.#agent = null;
      },
    };
  }

  task(attemptId: AttemptId): SimTask | undefined {
    return this.#tasks.get(attemptId);
  }

  get isUp(): boolean {
    return this.#isUp;
  }

  get isExempt(): boolean {
    return this.#lease.isExempt;
  }

  get runningCount(): number {
    return [...this.#tasks.values()].filter((task) => task.isRunning).length;
  }

  /** The host is killed, or its machine loses power: every task dies with it. */
  crash(): void {
    this.#isUp = false;
    this.#lease = new LeaseWatch();
    for (const task of this.#tasks.values()) task.loseHost();
    this.#isCrashing = true;
    this.#waiting.dropAll();
    this.#isCrashing = false;
    this.#emit({ kind: "disconnected", detail: "the task host is gone" });
  }

  /** Takes the journal of another host, as a snapshot of its disk has it now. */
  copyJournal(original: SimTaskHost): void {
    const lost = {
      phase: "exited",
      end: "agent-fault",
      finishedAt: this.#options.clock.now(),
    } as const;
    for (const task of original.#statuses())
      this.#declined.set(task.attemptId, task.phase === "exited" ? task : { ...task, ...lost });
  }

  /** Programs that start during this time do not end before it has passed. */
  stall(millis: number): void {
    this.#stalledUntilMillis = this.#options.time.now + millis;
  }

  /** From now on the host is up, and no program runs for long: waiting for one shows nothing. */
  stopFaults(): void {
    this.restart();
    this.#areFaultsStopped = true;
    this.#programMillisMax = RECOVERY_PROGRAM_MILLIS;
    for (const task of this.#tasks.values()) task.endWithin(RECOVERY_PROGRAM_MILLIS);
  }

  restart(): void {
    if (this.#isUp) return;
    this.#isUp = true;
    this.#list();
  }

  #list(): void {
    this.#waiting.dropAll();
    this.#emit({ kind: "connected", drivers: DRIVERS });
    for (const task of this.#statuses()) this.#emit({ kind: "task", task });
    this.#emit({ kind: "listed" });
  }

  #statuses(): readonly TaskStatus[] {
    return [...[...this.#tasks.values()].map(({ status }) => status), ...this.#declined.values()];
  }

  #knows(attemptId: AttemptId): boolean {
    return this.#tasks.has(attemptId) || this.#declined.has(attemptId);
  }

  /** The real one, on this machine's clock. */
  #createLeaseProxy(): LeaseProxy | null {
    const { nodeId, link, clock } = this.#options;
    if (link === null) return null;
    return new LeaseProxy({
      nodeId,
      link,
      tasks: {
        list: () => this.#statuses(),
        stop: ({ attemptId, reason, graceMillis }) => {
          this.#tasks.get(attemptId)?.stop(reason, graceMillis);
        },
        decline: (declined) => this.#decline(declined),
        renew: (lease) => this.#renew(lease),
      },
      lease: null,
      hasAgent: () => this.#agent !== null && !this.#agent.process.isDead,
      bootMillis: () => clock.monotonicMillis(),
      after: (millis, callback) => this.#afterWhileRunning(millis, callback),
    });
  }

  /** The timer of a host that is down or paused is repeated until the host runs. */
  #afterWhileRunning(millis: number, callback: () => void): () => void {
    const { time, clock } = this.#options;
    let cancel = time.after(clock.trueMillis(millis), () => {
      if (this.#isUp && !this.isPaused) callback();
      else cancel = this.#afterWhileRunning(millis, callback);
    });
    return () => cancel();
  }

  /** The next host finds the intent of a waiting start if it was synced, and assumes that it ran. */
  #loseIntent({ attemptId, fence }: TaskRequest): void {
    const isSynced = fence % 2 === 0;
    if (!isSynced || this.#knows(attemptId)) return;
    const now = this.#options.clock.now();
    const ended = { end: "agent-fault", startedAt: now, finishedAt: now } as const;
    this.#declined.set(attemptId, { attemptId, fence, phase: "exited", ...NOTHING_RAN, ...ended });
  }

  #decline({ attemptId, fence, end }: Declined): void {
    if (!this.#isUp || this.#knows(attemptId)) return;
    const finishedAt = this.#options.clock.now();
    const task = { attemptId, fence, phase: "exited", ...NOTHING_RAN, end, finishedAt } as const;
    this.#declined.set(attemptId, task);
    this.#emit({ kind: "task", task });
  }

  #start(request: TaskRequest): TaskHostError | null {
    if (this.#knows(request.attemptId)) return null;
    const isValid = this.#lease.holdsAt(this.#options.clock.monotonicMillis());
    if (!isValid) return { kind: "refused", detail: "the lease does not hold" };
    const task = new SimTask(request, this.#taskWorld(request), this.#options.nodeId);
    this.#begin(task);
    if (!request.missing && !this.#options.unpack(request)) task.abort();
    return null;
  }

  #begin(task: SimTask): void {
    this.#tasks.set(task.request.attemptId, task);
    this.#emit({ kind: "task", task: task.status });
    task.begin();
    this.#enforce();
  }

  #answer(
    process: SimProcess,
    done: Done<void, TaskHostError>,
    action: () => TaskHostError | null,
  ): void {
    if (process.isDead) return;
    const down: TaskHostError = { kind: "unavailable", detail: "the task host is down" };
    const failure = this.#isUp ? action() : down;
    this.#options.time.after(this.#delayMillis(), () => {
      process.run(() => done(failure === null ? ok(undefined) : err(failure)));
    });
  }

  #renew(lease: Lease): void {
    if (!this.#isUp) return;
    this.#lease.renew(lease);
    this.#enforce();
  }

  /** Like `LeaseGuard`, with the real rules on this machine's clock. */
  #enforce(): void {
    const { time, clock } = this.#options;
    const now = clock.monotonicMillis();
    let nextAt = Number.POSITIVE_INFINITY;
    for (const task of this.#fenced()) {
      const { lostAfterMillis, killGraceMillis } = task.request.spec;
      const state = this.#lease.stateAt(now, lostAfterMillis);
      if (state.kind === "kill") task.kill("lease");
      else nextAt = Math.min(nextAt, state.untilBootMillis);
      if (state.kind === "term") {
        task.stop("lease", Math.min(state.untilBootMillis - now, killGraceMillis));
      }
    }
    this.#cancelEnforce();
    if (nextAt === Number.POSITIVE_INFINITY) return;
    const millis = clock.trueMillis(nextAt - now) + ROUNDING_MILLIS;
    this.#cancelEnforce = time.after(millis, () => this.#enforce());
  }

  /** Only tasks that the cluster may rerun elsewhere are bound to the lease. */
  #fenced(): readonly SimTask[] {
    return [...this.#tasks.values()].filter((task) => !task.hasEnded && isFenced(task.request));
  }

  #taskWorld({ spec }: TaskRequest) {
    const { time, clock, onStarted, onEnded } = this.#options;
    return {
      time,
      now: () => clock.now(),
      mayStart: () =>
        this.#isUp && this.#lease.mayRunAt(clock.monotonicMillis(), spec.lostAfterMillis),
      runMillisOf: (millis: number) =>
        Math.min(Math.max(millis, this.#stalledUntilMillis - time.now), this.#programMillisMax),
      onStarted,
      onEnded,
      onChange: (task: TaskStatus) => {
        if (this.#tasks.has(task.attemptId)) this.#emit({ kind: "task", task });
        if (task.phase === "exited") this.#waiting.releaseDue();
      },
    };
  }

  #emit(event: TaskHostEvent): void {
    const agent = this.#agent;
    if (agent === null || agent.process.isDead) return;
    // One connection: events keep their order.
    this.#options.time.after(CALL_MILLIS_MAX, () => {
      if (this.#agent === agent) agent.process.run(() => agent.onEvent(event));
    });
  }

  #delayMillis(): number {
    return this.#options.random.between(0.1, CALL_MILLIS_MAX);
  }
}
