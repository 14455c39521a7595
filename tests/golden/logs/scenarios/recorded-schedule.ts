import { planRerun } from "../../../../engine/api/reruns/plan-rerun.ts";
import { assert } from "../../../../engine/lib/assert.ts";
import { OUTCOMES_LEVEL } from "../../../../engine/model/feature-level.ts";
import type { UnixMillis } from "../../../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../../../engine/model/job-fields/spec-defaults.ts";
import { type JobSpec, STDOUT_RESULT } from "../../../../engine/model/job-spec.ts";
import { reviewSchedule } from "../../../../engine/schedules/leader/due-alerts.ts";
import type { Observations } from "../../../../engine/schedules/state/alerts/review.ts";
import {
  healthOf,
  type ScheduleHealth,
} from "../../../../engine/schedules/state/alerts/schedule-health.ts";
import { type BackfillPlan, WHOLE_RUNS } from "../../../../engine/schedules/state/backfill.ts";
import type { FireSchedule } from "../../../../engine/schedules/state/fire-schedule.ts";
import type { PutSchedule } from "../../../../engine/schedules/state/put-schedule.ts";
import { runAt } from "../../../../engine/schedules/state/runs/read-runs.ts";
import type { ScheduledRun } from "../../../../engine/schedules/state/runs/scheduled-run.ts";
import { SCHEDULE, type Schedule } from "../../../../engine/schedules/state/schedule.ts";
import type { Job } from "../../../../engine/state/cluster-state.ts";
import type { AttemptReport, CommandBody } from "../../../../engine/state/command.ts";
import { FLOW } from "../../../../engine/state/flows/flow.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import type { TestCluster } from "../../../../engine/state/testing/test-cluster.ts";
import { putNightly, scheduledJob } from "../../../../engine/state/testing/test-schedule.ts";
import { mint } from "../random-job-commands.ts";
import { firingFields } from "../random-v1-job-commands.ts";
import { DAY, MINUTE, OWNER, type Recorder, runAttempt } from "./scenario.ts";

type Definition = Partial<PutSchedule["order"]> &
  Partial<Pick<PutSchedule, "alert" | "paused">> & { readonly owner?: string };

/** By step, how its attempts end. Any other attempt succeeds, with a new carried result. */
type Exits = Readonly<Record<string, readonly Partial<AttemptReport>[]>>;

export const EMPTY = { exitCode: 99 };
export const FAILED = { exitCode: 1 };

export const POLL = { emptyOnExit: EMPTY.exitCode };
export const CARRY = { carry: true, result: STDOUT_RESULT, resultFormat: "text" } as const;
export const HERE = {
  here: "/srv",
  machine: "a,b",
  driver: "plain",
  artifacts: ["*.csv"],
} as const;
export const PAIR = { array: { count: 2, maxParallel: 0, items: [], only: [], itemsFrom: "" } };
export const NOTIFY = { notify: [{ to: "command", when: "failure", secret: "" }] } as const;
export const RETRY = { retries: { ...SPEC_DEFAULTS.retries, count: 1, backoffMillis: 0 } };

export const ALERT_FAILING = { noSuccessForMillis: 0, runningForMillis: 0, alertFailing: true };

export const step = (name: string, change: Partial<JobSpec> = {}) =>
  scheduledJob({ name, ...change });

export const after = (...jobs: readonly string[]): Pick<JobSpec, "after"> => ({
  after: jobs.map((job) => ({ job, when: "success" })),
});

/** As if the leader had seen each wait for a day. */
const LONG_OBSERVED: Observations = { firstSeen: (_, now) => now - DAY, isSettling: false };

/** What the leader would propose now; null if the stored alerts are current. */
export function alertReview(
  { state: view, now }: TestCluster,
  schedule: Schedule,
): CommandBody | null {
  if (view.featureLevel < OUTCOMES_LEVEL) return { kind: "review-alerts", names: [schedule.id] };
  const health = healthOf(view, schedule.id, now);
  const review = reviewSchedule({ view, schedule, health, now }, now, LONG_OBSERVED);
  return review && { kind: "set-alerts", reviews: [review], seenIndex: view.appliedIndex };
}

/** A schedule of a scenario, which also acts as the leader and the nodes. */
export class RecordedSchedule {
  readonly #log: Recorder;
  readonly #name: string;

  constructor(log: Recorder, name: string, definition: Definition = {}) {
    this.#log = log;
    this.#name = name;
    this.put(definition);
  }

  get stored(): Schedule {
    const schedule = this.#log.cluster.state.records(SCHEDULE).get(this.#name);
    assert(schedule !== undefined, `the schedule ${this.#name} exists`);
    return schedule;
  }

  /** The record of the time that was last due. */
  get lastRun(): ScheduledRun | undefined {
    return runAt(this.#log.cluster.state, this.stored, this.stored.lastAt);
  }

  /** Its next job or array element. */
  get readyJob(): Job {
    const { state, now } = this.#log.cluster;
    const job = [...state.ready(now)].find(({ scheduled }) => scheduled?.schedule === this.#name);
    assert(job !== undefined, `a job of ${this.#name} is ready`);
    return job;
  }

  get health(): ScheduleHealth {
    return healthOf(this.#log.cluster.state, this.#name, this.#log.cluster.now);
  }

  /** After the leader's next review. */
  hasAlert(kind: string): boolean {
    this.reviewAlerts();
    return this.health.alerts.some((alert) => alert.kind === kind);
  }

  reviewAlerts(): void {
    const command = alertReview(this.#log.cluster, this.stored);
    if (command !== null) this.#log.send(command);
  }

  put({ owner = OWNER, alert, paused = null, ...order }: Definition = {}): void {
    const settings = { name: this.#name, paused, takeOver: true, ...(alert && { alert }) };
    this.#log.send({ ...putNightly(order), ...settings }, owner);
  }

  remove(): void {
    this.#log.send({ kind: "remove-schedule", name: this.#name, mayChangeAny: true });
  }

  /** Decides the next time. Its needs are the latest times of the other schedules. */
  fire(change: Partial<FireSchedule> = {}): UnixMillis {
    const { cluster, random, send } = this.#log;
    cluster.wait(MINUTE);
    const { state, now: instant } = cluster;
    const needs = (this.stored.needs ?? []).map((schedule) => ({
      schedule,
      at: state.records(SCHEDULE).get(schedule)?.lastAt ?? null,
      isExcepted: false,
    }));
    const firing = firingFields(this.stored, mint(random), instant);
    send({ ...firing, cause: "due", instant, needs, ...change });
    this.reviewNeeds();
    return instant;
  }

  reviewNeeds(): void {
    const { cluster, random, send } = this.#log;
    for (const { at: instant } of this.stored.blocked ?? []) {
      send({ ...firingFields(this.stored, mint(random), cluster.now), cause: "needs", instant });
    }
  }

  /** Runs its jobs until none is ready. An array that waits for items gets none. */
  finish(exits: Exits = {}): void {
    const { cluster, send } = this.#log;
    const { state } = cluster;
    const { unfinished } = state.scheduledJobs(this.stored);
    for (const jobId of [...state.waits.forItems].filter((id) => unfinished.has(id))) {
      send({ kind: "fan-out", jobId, items: [], error: "" });
    }
    const job = [...state.ready(cluster.now)].find(({ id }) => unfinished.has(id));
    if (job === undefined) return;
    const { name, carry } = specOf(job.spec);
    const success = carry ? { carriedResult: `${state.appliedIndex}` } : {};
    runAttempt(this.#log, job, exits[name]?.[job.run?.attempt ?? 0] ?? success);
    this.finish(exits);
  }

  run(exits: Exits = {}, change: Partial<FireSchedule> = {}): UnixMillis {
    const instant = this.fire(change);
    this.finish(exits);
    return instant;
  }

  /** Reruns the flow of the last run, as the API plans it. */
  rerun(exits: Exits, selection: Partial<Parameters<typeof planRerun>[2]> = {}): void {
    const { cluster, random, send } = this.#log;
    const flow = cluster.state.records(FLOW).get(this.lastRun?.flowId ?? "");
    assert(flow !== undefined, `the last run of ${this.#name} has a flow`);
    const all = { onlyFailed: false, fromSteps: [], onlyStep: "", definition: null };
    const plan = planRerun(cluster.state, flow, { ...all, ...selection, flowId: mint(random) });
    assert(plan.ok, `the last run of ${this.#name} can be rerun`);
    send({ kind: "submit-flow", flow: plan.value.flow, mayUseAll: false });
    this.finish(exits);
  }

  backfill(time: number, exits: Exits = {}, change: Partial<BackfillPlan> = {}): void {
    const { random, send } = this.#log;
    const { id: name, revision, when, timezone, startsAt } = this.stored;
    const [backfillId, at] = [mint(random), time as UnixMillis];
    const range = { from: at, to: at, total: 1, maxParallel: 1, rerun: false };
    const plan = { backfillId, when, timezone, startsAt, ...range, ...WHOLE_RUNS, ...change };
    const advance = { kind: "advance-backfill", name, backfillId, nextAt: null } as const;
    send({ kind: "start-backfill", name, revision, plan });
    send({ ...advance, instant: at, runId: mint(random) });
    this.finish(exits);
    send({ ...advance, instant: null, runId: mint(random) });
  }
}
