import type { AttemptId, NodeId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { labelsOfNode } from "../../model/jobs/constraints.ts";
import { MACHINE_ID } from "../../model/node/machine-id.ts";
import { NO_PERMISSIONS } from "../../model/node/permissions.ts";
import type { Attempt, Job } from "../../state/cluster-state.ts";
import { isQueued, slotKeyOf } from "../../state/jobs/attempts/assigned-ahead.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { job } from "../../state/testing/test-cluster.ts";
import { putNightly, scheduledJob } from "../../state/testing/test-schedule.ts";
import { plan } from "../plan.ts";
import { PlannedCluster } from "./planned-cluster.ts";

/** A job's size is a percentage of the scarce resource. It runs for whole minutes. */
export type Work = {
  readonly size: number;
  readonly minutes: number;
  readonly change?: Partial<JobSpec>;
};

export type History = {
  /** The number of nodes on each machine. They share its memory. */
  readonly machines: readonly number[];
  readonly scarce: "cpu" | "memory";
  /** On each machine, these start before the large job is submitted. */
  readonly earlier: readonly (readonly Work[])[];
  readonly large: Work;
  /** Submitted after the large job, unless `isReordered`. */
  readonly later: readonly Work[];
  /** The other jobs are ahead in the queue, but the large job passes them by a turn or a share. */
  readonly isReordered: "" | "turn" | "share";
  readonly schedules: readonly (Work & { readonly every: number })[];
};

const SLOTS = 8;
const MINUTE = 60_000;
const MIB = 1024 * 1024;
const LARGE = 500;
/** Longer than any history. */
export const FOREVER = 10_000;

/** Runs a history on the real scheduler, and checks only what `nl ps` would show. */
export class ReservationModel extends PlannedCluster {
  readonly violations: string[] = [];
  /** How many runs started while the large job waited for earlier jobs. */
  runsMeanwhile = 0;
  /** The most minutes in a row in which a run waited though it fitted. */
  longestStall = 0;
  queuedAhead = 0;
  #stall = 0;
  readonly #history: History;
  readonly #endsAt = new Map<AttemptId, number>();
  #turnover = new Map<NodeId, Map<string, number>>();
  #minute = 0;

  constructor(history: History) {
    super(history.machines.flatMap((count, at) => Array(count).fill(nodeOn(at))));
    this.#history = history;
    this.run({
      kind: "set-resource",
      name: "db",
      changes: [{ node: "", amount: 2 }],
      replace: false,
    });
    let [number, first] = [1, 1];
    for (const [at, count] of history.machines.entries()) {
      for (const work of history.earlier[at] ?? [])
        this.start(number++, this.#spec(work, "earlier"), first);
      first += count;
    }
    for (const [at, work] of history.schedules.entries()) {
      const jobs = [scheduledJob(this.#spec(work, "run"))];
      this.run({ ...putNightly({ jobs }), name: `s${at}` });
    }
    this.#noteStarts();
    this.#submit();
  }

  /** The minute in which the large job starts, or `limit` if it has not by then. */
  runUntil(limit: number): number {
    for (; this.#minute < limit; this.#advance()) {
      this.#plan();
      if (this.job(LARGE).state !== "pending") break;
      this.#check();
    }
    return this.#minute;
  }

  #submit(): void {
    const { large, later, isReordered } = this.#history;
    const submitLater = (): void => {
      for (const [at, work] of later.entries()) {
        const user = isReordered === "share" ? "bob" : "alice";
        this.batch(user, [100 + at, 100 + at], this.#spec(work, "later"));
      }
    };
    if (isReordered === "share")
      this.run({ kind: "set-quota", user: "alice", running: 0, jobs: 0, share: 1_000 });
    this.wait(1);
    if (isReordered) submitLater();
    if (isReordered === "turn") this.#plan(1);
    this.wait(1);
    this.submit(LARGE, this.#spec(large, "large"));
    if (!isReordered) submitLater();
  }

  #spec({ size, minutes, change }: Work, name: string): Partial<JobSpec> {
    const [cpu, memory] = this.#history.scarce === "cpu" ? [size, 1] : [1, size];
    const resources = { cpuMillis: cpu * 100, memoryBytes: memory * 100 * MIB, pids: 16 };
    return { name, resources, env: { SIZE: `${size}`, MINUTES: `${minutes}` }, ...change };
  }

  #advance(): void {
    this.#minute += 1;
    this.wait(MINUTE);
    this.#turnover = new Map();
    for (const attempt of this.#holders()) {
      if (this.#endsAt.get(attempt.id) !== this.#minute) continue;
      this.reportAttempt(attempt, { end: "exited", exitCode: 0 });
      const key = slotKeyOf(this.#jobOf(attempt), attempt.number);
      if (key === null || valueIn(this.#jobOf(attempt), "MINUTES") > 1) continue;
      const counts = this.#turnover.getOrInsert(attempt.nodeId, new Map());
      counts.set(key, (counts.get(key) ?? 0) + 2);
    }
    for (const [at, { every }] of this.#history.schedules.entries()) {
      if ((this.#minute + at) % every !== 0) continue;
      const id = job(1_000 * (at + 1) + this.#minute);
      this.fire(this.#minute, { name: `s${at}`, jobIds: [id], flowId: id });
    }
  }

  /** Plans until nothing changes, as the leader does. */
  #plan(assignmentsMax?: number): void {
    for (;;) {
      const turnover = { windowMillis: 2 * MINUTE, counts: this.#turnover };
      const limits = { ...this.input.limits, ...(assignmentsMax && { assignmentsMax }) };
      const { assignments, recalls } = plan({ ...this.input, turnover, limits });
      if (assignments.length + recalls.length === 0) break;
      this.queuedAhead += assignments.filter(({ isAhead }) => isAhead).length;
      if (recalls.length === 0) this.run({ kind: "assign-attempts", assignments });
      else this.run({ kind: "recall-attempts", attemptIds: recalls });
      for (const attempt of recalls.flatMap((id) => this.state.attempt(id) ?? []))
        this.reportAttempt(attempt, { phase: "declined" });
      if (assignmentsMax !== undefined) break;
    }
    this.#noteStarts();
  }

  #noteStarts(): void {
    for (const attempt of this.#holders()) {
      if (this.#endsAt.has(attempt.id)) continue;
      this.#endsAt.set(attempt.id, this.#minute + valueIn(this.#jobOf(attempt), "MINUTES"));
      if (nameOf(this.#jobOf(attempt)) === "run") this.runsMeanwhile += 1;
    }
  }

  #check(): void {
    const { large, isReordered } = this.#history;
    const nodes = [...this.state.nodes.keys()];
    const report = (what: string) => this.violations.push(`minute ${this.#minute}: ${what}`);
    if (nodes.some((id) => this.#used(id) > 100)) report("a node is overcommitted");
    const isBlocked = nodes.every((id) => this.#used(id, ["earlier"]) + large.size > 100);
    const fitting = (one: Job): readonly NodeId[] =>
      nodes.filter(
        (id) => this.state.heldOn(id).slots < SLOTS && this.#used(id) + valueIn(one, "SIZE") <= 100,
      );
    const waiting = [...this.state.ready(this.now)];
    const run = waiting.find((one) => nameOf(one) === "run");
    this.#stall = run !== undefined && fitting(run).length > 0 ? this.#stall + 1 : 0;
    this.longestStall = Math.max(this.longestStall, this.#stall);
    if (!isBlocked) return;
    if (this.#stall > 0) report("a run waits though it fits");
    const taken = (id: NodeId): number => this.#used(id, ["later", "run"]) + large.size;
    const next = waiting.find((one) => nameOf(one) === "later");
    const mayStart = (one: Job): boolean =>
      specOf(one.spec).gpus + specOf(one.spec).reserve.join() === "" &&
      fitting(one).some(
        (id) => taken(id) + valueIn(one, "SIZE") <= 100 && this.state.heldOn(id).slots < SLOTS - 1,
      );
    if (!isReordered && run === undefined && next !== undefined && mayStart(next))
      report("a later job waits though the large one would fit next to it");
    const isDelayed = nodes.every((id) => this.#used(id, ["later"]) + large.size > 100);
    if (!isReordered && isDelayed && !large.change?.gpus && !large.change?.reserve)
      report("later jobs have taken what the large one needs");
  }

  /** The percentage of the node's scarce resource that jobs with these names hold. */
  #used(nodeId: NodeId, names?: readonly string[]): number {
    const machineOf = (id: NodeId) => this.state.nodes.get(id)?.labels[MACHINE_ID];
    const counts = (id: NodeId): boolean =>
      this.#history.scarce === "cpu" ? id === nodeId : machineOf(id) === machineOf(nodeId);
    return this.#holders()
      .filter((attempt) => counts(attempt.nodeId))
      .map((attempt) => this.#jobOf(attempt))
      .filter((one) => names?.includes(nameOf(one)) ?? true)
      .reduce((sum, one) => sum + valueIn(one, "SIZE"), 0);
  }

  #holders(): readonly Attempt[] {
    return [...this.state.nodes.keys()]
      .flatMap((id) => this.state.liveAttempts(id))
      .filter((attempt) => !isQueued(attempt));
  }

  #jobOf({ jobId }: Attempt): Job {
    return this.state.jobs.get(jobId) as Job;
  }
}

function nodeOn(machine: number) {
  const offeredGpus = { ids: ["0", "1"], machine: `m${machine}` };
  const labels = labelsOfNode({ ...NO_PERMISSIONS, gpus: true, offeredGpus });
  const size = { slots: SLOTS, cpuMillis: 10_000, memoryBytes: 10_000 * MIB };
  return { ...size, labels: { ...labels, [MACHINE_ID]: `m${machine}` } };
}

const nameOf = ({ spec }: Job): string => specOf(spec).name;

const valueIn = ({ spec }: Job, name: string): number => Number(specOf(spec).env[name]);
