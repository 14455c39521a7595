import { Counter, Gauge, Histogram, type Registry } from "prom-client";
import type { UnixMillis } from "../model/ids.ts";
import { firstLack } from "../model/jobs/constraints.ts";
import { TYPE_LABEL } from "../model/jobs/template-labels.ts";
import { isAway, SCHEDULE } from "../schedules/state-reads.ts";
import { currentPause } from "../state/cluster/pause.ts";
import type { Attempt, AttemptState, ClusterView, Job } from "../state/cluster-state.ts";
import type { Fact } from "../state/fact.ts";
import { DEAD_LETTER } from "../state/jobs/dead-letter.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { mayReceive } from "../state/nodes/personal-workers.ts";
import { type Demand, readDemand } from "../state/store/demand.ts";
import { scalarGauge } from "./gauges.ts";

/** From a second to a day: jobs are scripts, not requests. */
const JOB_SECONDS = [0.1, 0.5, 1, 5, 15, 60, 300, 1_800, 7_200, 43_200, 86_400];
const WAIT_SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5, 30, 300, 3_600];

const TYPES_MAX = 50;

type JobChanged = Extract<Fact, { kind: "job-changed" }>;

/** Job lifecycle metrics, derived from the log. */
export class JobMeters {
  readonly #submitted: Counter;
  readonly #ended: Counter<"type" | "state" | "reason">;
  readonly #finished: Counter<"state">;
  readonly #seconds: Histogram<"type" | "state">;
  readonly #types = new Set<string>();
  readonly #attempts: Counter<"cause">;
  readonly #waited: Histogram;
  readonly #failures: Counter<"end">;
  readonly #recoveries: Counter<"state">;
  readonly #plans: Counter<"result">;

  constructor(register: Registry) {
    const registers = [register];
    const named = (name: string, help: string) => ({ name, help, registers });
    this.#submitted = new Counter(named("nl_jobs_submitted_total", "Jobs submitted"));
    this.#ended = new Counter({
      ...named("nl_jobs_total", "Finished jobs by outcome; type is the job's template"),
      labelNames: ["type", "state", "reason"],
    });
    this.#finished = new Counter({
      ...named("nl_jobs_finished_total", "Finished jobs by state; starts at 0, for alerts"),
      labelNames: ["state"],
    });
    // Prometheus's increase() does not see the value with which a series appears.
    for (const state of ["completed", "failed", "cancelled"]) this.#finished.inc({ state }, 0);
    this.#seconds = new Histogram({
      ...named("nl_job_duration_seconds", "Duration of a job's last attempt"),
      labelNames: ["type", "state"],
      buckets: JOB_SECONDS,
    });
    this.#attempts = new Counter({
      ...named("nl_attempts_total", "Assigned attempts by cause"),
      labelNames: ["cause"],
    });
    this.#waited = new Histogram({
      ...named("nl_scheduling_latency_seconds", "Time from job submission to assignment"),
      buckets: WAIT_SECONDS,
    });
    this.#failures = new Counter({
      ...named("nl_assignment_failures_total", "Assigned attempts that their node failed to run"),
      labelNames: ["end"],
    });
    this.#recoveries = new Counter({
      ...named("nl_recoveries_total", "Finished jobs that had lost a node, by outcome"),
      labelNames: ["state"],
    });
    this.#plans = new Counter({
      ...named("nl_scheduling_attempts_total", "Scheduling passes, by whether any job was placed"),
      labelNames: ["result"],
    });
  }

  /** Records a scheduling pass by the leader. */
  readonly onPlanned = (placed: number): void =>
    this.#plans.inc({ result: placed > 0 ? "placed" : "none" });

  /** The view shows the state after the whole batch, so each fact must describe its own event. */
  hear(facts: readonly Fact[], view: ClusterView): void {
    for (const fact of facts) {
      if (fact.kind === "job-changed") this.#onJob(fact, view);
      else if (fact.kind === "attempt-changed") {
        this.#onAttempt(fact.state, view.attempt(fact.attemptId), view);
      }
    }
  }

  #onJob({ jobId, index, state }: JobChanged, view: ClusterView): void {
    const job = view.jobs.get(jobId);
    if (job === undefined) return;
    if (state === "pending" && job.submittedIndex === index) this.#submitted.inc();
    if (state !== "completed" && state !== "failed" && state !== "cancelled") return;
    const { reason, run } = job;
    const type = this.#typeOf(job);
    this.#ended.inc({ type, state, reason });
    this.#finished.inc({ state });
    const wasLost = view.attemptsOf(jobId).some((one) => one.state === "lost");
    if (wasLost) this.#recoveries.inc({ state });
    if (run?.startedAt && run.finishedAt) {
      this.#seconds.observe({ type, state }, Math.max(0, run.finishedAt - run.startedAt) / 1000);
    }
  }

  /** Each value creates its own series, so their number is limited. */
  #typeOf({ spec }: Job): string {
    const type = specOf(spec).labels[TYPE_LABEL] ?? "";
    if (this.#types.size < TYPES_MAX) this.#types.add(type);
    return this.#types.has(type) ? type : "other";
  }

  #onAttempt(state: AttemptState, attempt: Attempt | undefined, view: ClusterView): void {
    if (attempt === undefined) return;
    const { cause, end, startedAt } = attempt;
    if (state === "assigned") this.#attempts.inc({ cause });
    const slotAt = firstSlotAt(state, attempt, view);
    if (slotAt !== null) {
      const waited = slotAt - (view.jobs.get(attempt.jobId)?.submittedAt ?? slotAt);
      this.#waited.observe(Math.max(0, waited) / 1000);
    }
    const hasEnded = state === "exited" || state === "declined" || state === "lost";
    if (hasEnded && startedAt === null) this.#failures.inc({ end: end ?? state });
  }
}

/**
 * When the job first got a slot, if this change of its attempt is the one at which that is counted.
 * Only the start of an attempt that was assigned ahead shows that time.
 */
function firstSlotAt(state: AttemptState, attempt: Attempt, view: ClusterView): number | null {
  if (attempt.ahead !== "") return state === "exited" ? attempt.startedAt : null;
  if (state !== "assigned") return null;
  if (attempt.cause === "first") return attempt.assignedAt;
  const first = attempt.number === 2 ? view.attemptsOf(attempt.jobId)[0] : undefined;
  return first?.ahead && first.startedAt === null ? attempt.assignedAt : null;
}

/** The number of jobs in each state, identical on every node. */
export function jobGauges(
  register: Registry,
  view: () => ClusterView,
  now: () => UnixMillis,
): void {
  new Gauge({
    name: "nl_jobs",
    help: "Job records by state; an array and each of its elements count as one",
    registers: [register],
    labelNames: ["state"],
    collect() {
      for (const [state, count] of Object.entries(view().counts)) this.set({ state }, count);
    },
  });
  scalarGauge(
    register,
    "nl_jobs_runnable",
    "Pending jobs that are not held, or waiting for other jobs, a retry or a personal worker",
    () => countRunnable(view(), now()),
  );
  scalarGauge(register, "nl_cluster_paused", "1 while the cluster is paused", () =>
    Number(currentPause(view()) !== undefined),
  );
  scalarGauge(
    register,
    "nl_dead_letters",
    "Jobs in the dead-letter queue",
    () => view().records(DEAD_LETTER).size,
  );
}

/** A schedule whose times wait for an absent node counts as one job. A closed laptop is no outage. */
function countRunnable(view: ClusterView, now: UnixMillis): number {
  const nodes = view.nodes.size === view.commonNodes.size ? [] : [...view.nodes.values()];
  const isPersonal = ({ requirements }: Demand): boolean => {
    const { needs, principal, hereLevel } = requirements;
    const suitable = (hereLevel ? nodes : []).filter(
      (node) => mayReceive(node, requirements) && firstLack(needs, node.labels, principal) === null,
    );
    return suitable.length > 0 && suitable.every(({ owner }) => owner !== undefined);
  };
  const { due, rows } = view.readyKinds(now);
  const personal = [...due, ...Iterator.from(rows).flatMap(({ kinds }) => kinds)]
    .filter(({ demand }) => isPersonal(demand))
    .reduce((sum, kind) => sum + 1 + [...Iterator.from(kind.others())].length, 0);
  const deferred = [...view.records(SCHEDULE).values()].filter(
    (one) =>
      isAway(one) &&
      one.waiting.length > 0 &&
      !one.jobs.some(({ spec }) => isPersonal(readDemand(spec, one.principal))),
  );
  return view.countReady(now) - personal + deferred.length;
}
