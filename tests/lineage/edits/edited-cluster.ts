import { expect } from "bun:test";
import type { Caller } from "../../../engine/api/pipeline/caller.ts";
import { assert } from "../../../engine/lib/assert.ts";
import type { Result } from "../../../engine/lib/result.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { backfillSchedule } from "../../../engine/schedules/api/backfill-schedule.ts";
import { removeSchedule } from "../../../engine/schedules/api/change-schedule.ts";
import { removalEffects } from "../../../engine/schedules/api/edits/edit-effects.ts";
import { putSchedule } from "../../../engine/schedules/api/put-schedule.ts";
import { waitingRun } from "../../../engine/schedules/api/waiting-run.ts";
import { parseSchedule } from "../../../engine/schedules/documents/schedule-document.ts";
import { scheduleToMessage } from "../../../engine/schedules/model/schedule-message.ts";
import { runsBefore } from "../../../engine/schedules/state/runs/read-runs.ts";
import { SCHEDULE, type Schedule } from "../../../engine/schedules/state/schedule.ts";
import { currentPause } from "../../../engine/state/cluster/pause.ts";
import { job, node, reportOf } from "../../../engine/state/testing/test-cluster.ts";
import type { BackfillScheduleRequest, RunEffect } from "../../../proto/gen/nl/v1/schedules.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { ACCEPTED_ERRORS } from "../accepted-errors.ts";
import { ALICE, ApiCluster } from "../api-cluster.ts";
import { Leader } from "../weeks/leader.ts";

const HOUR_MILLIS = 3_600_000;

/** Times are written as `04T18`: a day of March 2027 and an hour in UTC. The 1st is a Monday. */
const short = (at: number): string => new Date(at).toISOString().slice(8, 13);

const summary = (effects: readonly RunEffect[] = []): string[] =>
  effects.map(({ kind, schedule, instants }) => [kind, schedule, ...instants.map(short)].join(" "));

function value<T>(result: Result<T, { readonly message: string }>): T {
  if (result.ok) return result.value;
  throw new Error(result.error.message);
}

/** The real handlers and leader duties of schedules, with a worker that the test controls. */
export class EditedCluster extends ApiCluster {
  /** What the jobs of each schedule do. By default, they succeed at once. */
  jobs: Readonly<Record<string, "fail" | "hang" | "stay pending">> = {};
  /** Every other user is an administrator. */
  submitters: readonly string[] = [];
  #leader = new Leader(this, new SimRandom(1, "leader"));
  #lastId = 0;

  constructor() {
    super();
    this.wait(Date.parse("2027-03-01T00:30Z") - this.now);
    this.onFacts = (facts) => this.#leader.onFacts(facts);
  }

  /** Continues a recorded history, and repeats none of its job ids. */
  static upgraded(name: string): EditedCluster {
    const nl = new EditedCluster();
    nl.upgradeFrom(name);
    nl.#leader = new Leader(nl, new SimRandom(2, "leader"));
    nl.#lastId = 1_000;
    return nl;
  }

  caller(name: string): Caller {
    const role = this.submitters.includes(name) ? "submitter" : "admin";
    return { ...ALICE, principal: { kind: "user", name, role } };
  }

  /** Returns the effects that `nl schedule rm` and `--prune` print. */
  async remove(name: string): Promise<string[]> {
    const effects = removalEffects(this.state, this.#schedule(name));
    value(await removeSchedule(this.context, ALICE, { name }));
    this.work();
    return summary(effects);
  }

  /** Returns the effects, which must be those of the dry run. */
  async put(name: string, fields: object, owner = "alice"): Promise<string[]> {
    const caller = this.caller(owner);
    const schedule = scheduleToMessage(
      value(parseSchedule(name, { run: "true", accept: ACCEPTED_ERRORS, ...fields })),
    );
    const call = async (dryRun: boolean) =>
      value(
        await putSchedule(this.context, caller, {
          schedule,
          dryRun,
          takeOver: true,
          clientLevel: FEATURE_LEVEL,
        }),
      ).effects;
    const preview = await call(true);
    expect(await call(false)).toEqual(preview);
    this.work();
    return summary(preview);
  }

  /** Returns the effects, which must be those of the dry run. */
  async backfill(
    name: string,
    from: string,
    options: Partial<BackfillScheduleRequest> = {},
  ): Promise<string[]> {
    const backfillId = job(++this.#lastId);
    const request = { name, from, to: from, backfillId, maxParallel: 1, rerun: false, ...options };
    const call = async (dryRun: boolean) =>
      value(await backfillSchedule(this.context, ALICE, { ...request, dryRun })).effects;
    const preview = await call(true);
    expect(await call(false)).toEqual(preview);
    this.work();
    return summary(preview);
  }

  /** What nl recommends for the oldest waiting run. */
  remedy(name: string): string {
    const schedule = this.#schedule(name);
    return waitingRun(this.state, schedule, schedule.blocked?.[0]?.at ?? this.now).remedy;
  }

  followRemedy(name: string): Promise<string[]> {
    const remedy = this.remedy(name);
    const [, target = remedy, from = ""] = /backfill (\S+) --from (\S+)/.exec(remedy) ?? [];
    return this.backfill(target, from, { ignoreNeeds: remedy.includes("--ignore-needs") });
  }

  rerunFailed(): void {
    const failed = [...this.state.jobs.values()].find(({ state }) => state === "failed");
    assert(failed !== undefined, "a job has failed");
    const rerun = { jobId: job(++this.#lastId), spec: failed.spec.bytes, rerunOf: failed.id };
    this.apply({ kind: "submit-jobs", jobs: [rerun] });
    this.work();
  }

  /** Until half past that hour. */
  until(time: string): void {
    const end = Date.parse(`2027-03-${time}:30Z`);
    while (this.now < end) {
      this.wait(Math.min(end - this.now, HOUR_MILLIS - (this.now % HOUR_MILLIS)));
      this.work();
    }
  }

  /** Oldest first, such as `01T02 failed`. */
  runs(name: string): string[] {
    const runs = [...runsBefore(this.state, this.#schedule(name))];
    return runs.reverse().map(({ at, state }) => `${short(at)} ${state}`);
  }

  work(): void {
    do Array.from(this.#leader.turns());
    while (this.#runJobs());
  }

  #runJobs(): boolean {
    const { state, now } = this;
    const behaviour = (id: ReturnType<typeof job>) =>
      this.jobs[state.jobs.get(id)?.scheduled?.schedule ?? ""];
    const assignments = [...state.ready(now)]
      .filter(({ id }) => behaviour(id) !== "stay pending" && !currentPause(state))
      .map(({ id }) => ({ jobId: id, number: 1, nodeId: node(1), cause: "first" }) as const);
    if (assignments.length > 0) this.apply({ kind: "assign-attempts", assignments });
    const end = { end: "exited", startedAt: now, finishedAt: now, carriedResult: "1" } as const;
    const reports = state
      .liveAttempts(node(1))
      .filter(({ jobId }) => behaviour(jobId) !== "hang")
      .map((one) => reportOf(one, { ...end, exitCode: Number(behaviour(one.jobId) === "fail") }));
    if (reports.length > 0) this.apply({ kind: "report-attempts", reports });
    return reports.length > 0;
  }

  #schedule(name: string): Schedule {
    const schedule = this.state.records(SCHEDULE).get(name);
    assert(schedule !== undefined, "the schedule exists");
    return schedule;
  }
}
