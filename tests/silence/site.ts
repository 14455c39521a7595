import type { JobId } from "../../engine/model/ids.ts";
import { SHUTDOWN_DETAIL } from "../../engine/model/node/shutdown.ts";
import type { Attempt, Job } from "../../engine/state/cluster-state.ts";
import type { AttemptReport } from "../../engine/state/command.ts";
import { NOTIFICATION, storedContent } from "../../engine/state/notifications/notification.ts";
import { node, reportOf } from "../../engine/state/testing/test-cluster.ts";
import { ApiCluster } from "../lineage/api-cluster.ts";
import { applySchedule } from "../lineage/loads/load-cluster.ts";
import { Leader } from "../lineage/weeks/leader.ts";
import { SimRandom } from "../sim/world/sim-random.ts";
import { type Disturbance, documentOf, type Scenario, START } from "./scenario.ts";

/** What one attempt has appended to its file. Without `exitCode`, it was stopped. */
export type Line = {
  readonly schedule: string;
  readonly at: number;
  readonly jobId: JobId;
  readonly startedAt: number;
  endedAt: number;
  exitCode?: number;
};

/** `kind` is that of an alert, or `failure`. */
export type Message = {
  readonly schedule: string;
  readonly kind: string;
  readonly isEnd: boolean;
  readonly receivedAt: number;
  readonly text: string;
};

export type Trace = { readonly lines: readonly Line[]; readonly messages: readonly Message[] };

type Task = { readonly attempt: Attempt; readonly line: Line; dueAt: number; exitCode: number };

/** Longer than a poll of the leader. */
const POLL_MILLIS = 6_000;
/** The rate of the cluster's time while it is ahead of the clocks. */
const PACE_AHEAD = 0.9;
const NODE = node(1);

/** The real API, state machine and leader duties, with a simulated node, receiver and clocks. */
export class Site implements Trace {
  readonly lines: Line[] = [];
  readonly messages: Message[] = [];
  readonly nl: ApiCluster;
  now = START;
  readonly #scenario: Scenario;
  readonly #random = new SimRandom(1, "silence");
  readonly #tasks = new Set<Task>();
  #leader: Leader;
  #disturbance: Disturbance | undefined;

  constructor(scenario: Scenario, level: number) {
    this.#scenario = scenario;
    this.nl = new ApiCluster(level);
    this.nl.wait(START - this.nl.now);
    Object.assign(this.nl.context.replica, {
      clockTime: () => this.#clock(),
      status: () => ({ areClocksSplit: this.#disturbance?.kind === "split" }),
    });
    this.#leader = new Leader(this.nl, this.#random);
    this.nl.onFacts = (facts) => this.#leader.onFacts(facts);
  }

  async define(): Promise<void> {
    const notifications = () => ({ hosts: [], command: "notify" });
    for (const plan of this.#scenario.plans) {
      const schedule = { name: plan.name, document: documentOf(plan) };
      await applySchedule({ ...this.nl.context, notifications }, schedule);
    }
  }

  /** Lives until `end`. The cluster works at each of the `stops`, and whenever a task ends. */
  live(stops: readonly number[], end = this.#scenario.end): void {
    const edges = this.#scenario.disturbances.flatMap(({ from, until }) => [from, until]);
    const later = [...new Set([...stops, ...edges, end])].filter((at) => at >= this.now);
    for (const stop of later.filter((at) => at <= end).sort((a, b) => a - b)) {
      while (this.#nextEnd() < stop) this.#workAt(this.#nextEnd());
      this.#workAt(stop);
    }
  }

  #nextEnd(): number {
    return this.#isDown() ? Infinity : Math.min(...this.#tasks.values().map(({ dueAt }) => dueAt));
  }

  #isDown(): boolean {
    return this.#disturbance?.kind === "outage" || this.#disturbance?.kind === "sleep";
  }

  #clock(): number {
    return this.now + (this.#disturbance?.millis ?? 0);
  }

  #workAt(at: number): void {
    this.#pass(Math.max(0, at - this.now));
    const present = this.#scenario.disturbances.find(({ from, until }) => from <= at && at < until);
    if (present !== this.#disturbance) this.#change(present);
    if (this.#isDown()) return;
    this.#work();
    this.#pass(POLL_MILLIS);
    this.#work();
    // The review that follows this work.
    this.#pass(POLL_MILLIS / 3);
    this.#work();
    this.#receive();
  }

  #pass(millis: number): void {
    this.now += millis;
    this.nl.wait(Math.max(Math.floor(millis * PACE_AHEAD), this.#clock() - this.nl.now));
  }

  #change(next: Disturbance | undefined): void {
    const previous = this.#disturbance;
    this.#disturbance = next;
    this.#pass(0);
    if (previous) this.#set(previous, false);
    if (next) this.#set(next, true);
  }

  #set({ kind, from, until, schedule: name = "" }: Disturbance, isOn: boolean): void {
    const { nl } = this;
    const nodeId = NODE;
    const pause = (paused: boolean) => () =>
      nl.apply({ kind: "pause-schedule", name, paused, mayChangeAny: true });
    const mark = (liveness: "lost" | "alive") => nl.apply({ kind: "mark-node", nodeId, liveness });
    const edges: Partial<Record<typeof kind, readonly [() => unknown, () => unknown]>> = {
      pause: [pause(true), pause(false)],
      drain: [
        () => nl.apply({ kind: "drain-node", nodeId, deadlineMillis: 1e10, message: "" }),
        () => nl.apply({ kind: "undrain-node", nodeId }),
      ],
      lost: [() => [mark("lost"), this.#stopTasks()], () => mark("alive")],
      outage: [() => this.#stopTasks(), () => this.#elect()],
      sleep: [() => {}, () => this.#wake(until - from)],
      election: [() => [nl.reload(), this.#elect()], () => {}],
    };
    edges[kind]?.[isOn ? 0 : 1]();
  }

  #stopTasks(): void {
    for (const task of this.#tasks) this.#end(task, { end: "drained", detail: SHUTDOWN_DETAIL });
  }

  #elect(): void {
    this.#leader = new Leader(this.nl, this.#random);
  }

  #wake(sleptMillis: number): void {
    for (const task of this.#tasks) task.dueAt += sleptMillis;
    this.#leader.wokeAt = this.nl.now;
  }

  #work(): void {
    const { nl } = this;
    const takesJobs = !["drain", "lost", "full"].includes(this.#disturbance?.kind ?? "");
    for (let index = 0; index !== nl.state.appliedIndex;) {
      index = nl.state.appliedIndex;
      for (const task of this.#tasks) this.#continue(task);
      Array.from(this.#leader.turns());
      if (takesJobs) for (const job of [...nl.state.ready(nl.now)]) this.#start(job);
    }
  }

  #continue(task: Task): void {
    const { exitCode, dueAt, attempt, line } = task;
    if (dueAt <= this.now) {
      line.exitCode = exitCode;
      this.#end(task, { end: "exited", exitCode });
    } else if (this.nl.state.jobs.get(attempt.jobId)?.reason === "cancelling")
      this.#end(task, { end: "exited", exitCode: 143 });
  }

  #start({ id: jobId, run, scheduled }: Job): void {
    const { nl, now } = this;
    const [number, cause] = [(run?.attempt ?? 0) + 1, run?.cause ?? "first"];
    nl.apply({ kind: "assign-attempts", assignments: [{ jobId, number, nodeId: NODE, cause }] });
    const attempt = nl.state.attemptsOf(jobId).at(-1);
    const plan = this.#scenario.plans.find(({ name }) => name === scheduled?.schedule);
    if (!attempt || !plan || !scheduled) throw new Error("a schedule's ready job is assigned");
    const { millis, exitCode = 0 } = plan.work(scheduled.at);
    const line = {
      schedule: plan.name,
      at: scheduled.at,
      jobId,
      startedAt: now,
      endedAt: Infinity,
    };
    this.lines.push(line);
    this.#tasks.add({ attempt, line, dueAt: now + millis, exitCode });
    const reports = [reportOf(attempt, { phase: "running", startedAt: nl.now })];
    nl.apply({ kind: "report-attempts", reports });
  }

  #end(task: Task, facts: Partial<AttemptReport>): void {
    const { nl } = this;
    this.#tasks.delete(task);
    task.line.endedAt = this.now;
    const { startedAt } = nl.state.attempt(task.attempt.id) ?? task.attempt;
    const reports = [reportOf(task.attempt, { ...facts, startedAt, finishedAt: nl.now })];
    nl.apply({ kind: "report-attempts", reports });
  }

  #receive(): void {
    const pending = [...this.nl.state.records(NOTIFICATION).values()];
    if (pending.length === 0) return;
    const receivedAt = this.now;
    for (const { subject } of pending.flatMap((one) => storedContent(one) ?? [])) {
      if (subject.kind === "alert") {
        const { schedule, kind, state, detail: text } = subject.alert;
        this.messages.push({ schedule, kind, isEnd: state === "resolved", receivedAt, text });
      } else if (subject.kind === "job") {
        const schedule = subject.job.scheduled?.schedule ?? "";
        this.messages.push({ schedule, kind: "failure", isEnd: false, receivedAt, text: "" });
      }
    }
    this.nl.apply({ kind: "drop-notices", ids: pending.map(({ id }) => id) });
  }
}
