import type { Caller } from "../../../engine/api/pipeline/caller.ts";
import type { LeaderSettings } from "../../../engine/leader/settings.ts";
import { assert } from "../../../engine/lib/assert.ts";
import type { Result } from "../../../engine/lib/result.ts";
import type { NlError } from "../../../engine/model/error-code.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import { LIMITS } from "../../../engine/model/limits.ts";
import { putSchedule } from "../../../engine/schedules/api/put-schedule.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import type { Job } from "../../../engine/state/cluster-state.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { isJobFinished } from "../../../engine/state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { taskSpec } from "../../../engine/state/tasks/task-spec.ts";
import { job, node, reportOf } from "../../../engine/state/testing/test-cluster.ts";
import { PutScheduleRequest, type ScheduleDefinition } from "../../../proto/gen/nl/v1/schedules.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { ALICE, ApiCluster } from "../api-cluster.ts";
import { Mismatch } from "../world.ts";
import { type Definition, definitionMessage, nextTime } from "./definition.ts";
import { Leader } from "./leader.ts";
import { Ledger, type SeenJob, type SeenRun } from "./ledger.ts";
import { hasData, hasLaterData, isRegularAndBusy, mayExpire } from "./rules.ts";

export type Setup = {
  readonly seed: number;
  readonly featureLevel: number;
  readonly failureRate: number;
  readonly ignoresKeep?: boolean;
  /** Its user has kept every file, and applies the earlier one instead of an undo. */
  readonly keepsFiles?: boolean;
  readonly settings: Partial<LeaderSettings>;
};

type PutOptions = {
  /** Sent in place of the definition, which it must equal. */
  readonly restored?: { readonly number: number; readonly definition: ScheduleDefinition };
  readonly paused?: boolean | undefined;
  readonly project?: string | undefined;
};

const FIRST_DAY = Date.UTC(2024, 1, 26, 12, 10);

/** A date before the records is `not_found`, because it may never have had a run. */
export function codeOf(result: Result<unknown, NlError>): string {
  if (result.ok) return "ok";
  return result.error.message.includes("have expired") ? "expired" : result.error.code;
}

export const callerNamed = (name: string): Caller => ({
  ...ALICE,
  principal: { kind: "user", name, role: "admin" },
});

/** A cluster with a leader and a worker, and the ledgers of what its worker has seen. */
export class World {
  readonly setup: Setup;
  readonly nl: ApiCluster;
  /** Also those of removed schedules. */
  readonly ledgers: Ledger[] = [];
  readonly jobs = new Map<string, SeenJob>();
  readonly runs = new Map<string, SeenRun>();
  /** The definition that each version in the history stands for. */
  readonly versions = new Map<string, string>();
  readonly trace: string[] = [];
  isPaused = false;
  isWorkerDown = false;
  /** nl has reported that a record has expired, and has done something else for that reason. */
  hasActedOnExpired = false;
  hasDeletedForCapacity = false;
  removals = 0;
  /** The cluster's default timeout, or 0. */
  defaultMillis = 0;
  #leader: Leader;
  readonly #random: SimRandom;
  #lastId = 0;

  constructor(setup: Setup) {
    this.setup = setup;
    this.nl = new ApiCluster(setup.featureLevel);
    this.nl.wait(FIRST_DAY - this.nl.now);
    this.#random = new SimRandom(setup.seed, "leader");
    this.#leader = new Leader(this.nl, this.#random, setup.settings);
    this.nl.onFacts = (facts, body) => this.#onFacts(facts, body);
  }

  newId = (): JobId => job(++this.#lastId);
  isStored = ({ id }: SeenJob): boolean => this.nl.state.jobs.has(id);

  get isUpgraded(): boolean {
    return this.nl.state.featureLevel === FEATURE_LEVEL;
  }

  get live(): readonly Ledger[] {
    return this.ledgers.filter(({ removedAt }) => removedAt === null);
  }

  ledger(name: string | null): Ledger | undefined {
    return this.ledgers.find((one) => one.removedAt === null && one.name === name);
  }

  expect(kind: string, found: unknown, expected: unknown): void {
    if (!Bun.deepEquals(found, expected)) throw new Mismatch(kind, found, expected);
  }

  /** Returns the error code, or `ok`. */
  async put(written: Definition, { restored, paused, project }: PutOptions = {}): Promise<string> {
    const { defaultMillis: earlierMillis, isUpgraded, ...file } = written;
    const defaultMillis = restored ? earlierMillis : this.defaultMillis;
    const definition = {
      ...file,
      ...(defaultMillis && { defaultMillis }),
      ...(restored && isUpgraded && { isUpgraded }),
      ...(this.setup.ignoresKeep && { keep: {} }),
    };
    const { owner } = definition;
    const request = {
      ...PutScheduleRequest.fromPartial({ takeOver: !restored, clientLevel: FEATURE_LEVEL }),
      schedule: restored?.definition ?? { ...definitionMessage(definition), paused, project },
      restores: restored?.number,
    };
    const preview =
      this.setup.seed % 4 === 1 &&
      (await putSchedule(this.nl.context, callerNamed(owner), { ...request, dryRun: true }));
    const put = await putSchedule(this.nl.context, callerNamed(owner), request);
    if (!put.ok) return put.error.code;
    if (preview)
      this.expect(
        "the effects in the preview",
        preview.ok && preview.value.effects,
        put.value.effects,
      );
    this.#notePut(definition, { paused, project });
    return "ok";
  }

  #notePut(definition: Definition, { paused, project }: PutOptions): void {
    const { name } = definition;
    const isEdit = this.ledger(name) !== undefined;
    const ledger = this.ledger(name) ?? this.#create(definition);
    const changesPause = paused === !ledger.isPaused;
    if (isEdit && (changesPause || !Bun.deepEquals(ledger.definition, definition)))
      this.noteChange(ledger, ledger.definition, changesPause);
    else if (project !== undefined) ledger.wasMoved = true;
    ledger.isPaused = paused ?? ledger.isPaused;
    ledger.definition = definition;
    ledger.zones.add(definition.zone);
  }

  upgrade(): void {
    const isCurrent = this.nl.state.featureLevel === FEATURE_LEVEL;
    this.nl.upgrade();
    for (const ledger of isCurrent ? [] : this.ledgers) {
      ledger.definition = { ...ledger.definition, isUpgraded: true };
      ledger.changes.forEach(({ before, ...change }, at) => {
        ledger.changes[at] = { ...change, before: before && { ...before, isUpgraded: true } };
      });
    }
  }

  noteChange(ledger: Ledger, before: Definition | null, changesPause = false): void {
    ledger.changes.push({ before, wasPaused: ledger.isPaused, changesPause });
    ledger.wasMoved = false;
  }

  /** The runs of a removed schedule return only to its last owner. */
  #create(definition: Definition): Ledger {
    const { name, owner } = definition;
    const createdIndex = this.nl.state.records(SCHEDULE).get(name)?.createdIndex;
    const known = this.ledgers.find((one) => one.createdIndex === createdIndex);
    const owned = this.ledgers.filter((one) => one.name === name && one.definition.owner === owner);
    // An earlier schedule returns if the later ones have left no records.
    const own = owned.findLast((one) => one === known || !this.#mayHaveExpired(one));
    if (own !== owned.at(-1)) this.hasActedOnExpired = true;
    this.expect("the runs that return", known?.createdIndex, own?.createdIndex);
    const ledger = known ?? new Ledger(definition);
    if (known === undefined) this.ledgers.push(ledger);
    else this.noteChange(ledger, null);
    return Object.assign(ledger, { createdIndex, removedAt: null, createdAt: this.nl.now });
  }

  #mayHaveExpired({ removedAt, sortedRuns }: Ledger): boolean {
    if (sortedRuns.length === 0) return true;
    if (sortedRuns.some(({ jobs }) => jobs.some(this.isStored))) return false;
    return (
      this.removals > LIMITS.removedSchedules ||
      this.nl.now - (removedAt ?? 0) >= LIMITS.removedScheduleMillis
    );
  }

  changeLeader(): void {
    this.#leader = new Leader(this.nl, this.#random, this.setup.settings);
  }

  /** Stops at each scheduled time. During an outage, nothing works until the end. */
  passUntil(end: number, isOutage = false): void {
    const { nl, live } = this;
    while (nl.now < end) {
      const times = live.map(({ definition }) => nextTime(definition, nl.now));
      const at = Math.min(end, ...times);
      for (const ledger of live.filter((_, i) => times[i] === at)) {
        this.#noteDue(ledger, at, isOutage);
      }
      nl.wait(at - nl.now);
      if (!isOutage || at === end) this.work();
    }
  }

  #noteDue(ledger: Ledger, at: number, isOutage: boolean): void {
    const { needs, overlap } = ledger.definition;
    ledger.due.set(at, this.ledger(needs));
    if (isOutage || this.isPaused || ledger.isPaused) return;
    const isQueued = this.nl.state.records(SCHEDULE).get(ledger.name)?.waiting.length;
    if (needs !== null || overlap === "replace" || isQueued) return;
    if (!ledger.runs.values().some(isRegularAndBusy)) ledger.owed.add(at);
  }

  /** Until the leader and the worker are idle. */
  work(): void {
    do Array.from(this.#leader.turns());
    while (!this.isPaused && !this.isWorkerDown && this.#runReadyJobs());
  }

  #runReadyJobs(): boolean {
    const { nl } = this;
    const ready = [...nl.state.ready(nl.now)];
    if (ready.length === 0) return false;
    const assignments = ready.map(
      ({ id }) => ({ jobId: id, number: 1, nodeId: node(1), cause: "first" }) as const,
    );
    nl.apply({ kind: "assign-attempts", assignments });
    const times = { startedAt: nl.now, finishedAt: nl.now, imageDigest: "sha256:0" };
    const reports = nl.state.liveAttempts(node(1)).map((attempt) =>
      reportOf(attempt, {
        end: "exited",
        exitCode: Number(this.#fails(attempt.jobId)),
        ...times,
      }),
    );
    assert(reports.length > 0, "a ready job is assigned");
    nl.apply({ kind: "report-attempts", reports });
    return true;
  }

  /** Independent of ids and of other work, so that a history repeats under other limits. */
  #fails(id: JobId): boolean {
    const { run, step } = this.jobs.get(id) ?? {};
    const key = run ? `${run.ledger.name} ${run.at} ${run.cause} ${step} ${run.jobs.length}` : id;
    return new SimRandom(this.setup.seed, key).chance(this.setup.failureRate);
  }

  #onFacts(facts: readonly Fact[], body: CommandBody): void {
    for (const fact of facts) {
      const changed = fact.kind === "job-changed" && this.nl.state.jobs.get(fact.jobId);
      if (changed) this.#noteJob(changed);
      if (fact.kind === "job-removed") this.#noteDeletion(fact.jobId, body);
    }
    this.#leader.onFacts(facts);
  }

  #noteDeletion(id: JobId, body: CommandBody): void {
    const seen = this.jobs.get(id);
    if (seen === undefined) return;
    const rule = body.kind === "collect-jobs" ? body.rule : "request";
    this.trace.push(`    ${id} deleted (${rule})`);
    this.hasDeletedForCapacity ||= rule === "room";
    if (rule === "age") this.expect("a job expires", true, mayExpire(this, seen));
  }

  #noteJob(job: Job): void {
    const { id, scheduled, spec } = job;
    const run = scheduled && (this.runs.get(scheduled.runId) ?? this.#noteRun(job, scheduled));
    if (!run) return;
    const seen = this.jobs.get(id) ?? { id, step: specOf(spec).name, run, end: null, endedAt: 0 };
    if (!this.jobs.has(id)) run.jobs.push(seen);
    this.jobs.set(id, seen);
    if (seen.end !== null || !isJobFinished(job)) return;
    seen.end = job.state;
    seen.endedAt = job.run?.finishedAt ?? job.submittedAt;
    this.trace.push(`    ${id} ${run.ledger.name} ${run.date} ${seen.step} ${job.state}`);
  }

  #noteRun(job: Job, { schedule, at, runId }: NonNullable<Job["scheduled"]>): SeenRun | undefined {
    const ledger = this.ledger(schedule);
    if (ledger === undefined) return undefined;
    const date = taskSpec(this.nl.state, job, specOf(job.spec)).env["NL_SCHEDULED_DATE"] ?? "";
    const { definition } = ledger;
    const run = {
      ledger,
      at,
      date,
      cause: job.runCause ?? "",
      definition,
      jobs: [],
    };
    this.trace.push(`  ${schedule} starts ${new Date(at).toISOString()} (${run.cause})`);
    if (run.cause === "needs" && definition.needs !== null) {
      const nextAt = nextTime(definition, at);
      const needed = [ledger.due.get(at), this.ledger(definition.needs)];
      this.expect(
        "a dependent run has its data",
        needed.some((one) => hasData(one, at) || hasLaterData(one, at, nextAt)),
        true,
      );
    }
    ledger.runs.set(at, run);
    this.runs.set(runId, run);
    return run;
  }
}
