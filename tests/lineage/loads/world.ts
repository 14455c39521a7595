import type { Caller } from "../../../engine/api/pipeline/caller.ts";
import { withSharing } from "../../../engine/api/pipeline/team-member.ts";
import { putSchedule } from "../../../engine/api/schedules/put-schedule.ts";
import type { LeaderSettings } from "../../../engine/leader/settings.ts";
import { assert } from "../../../engine/lib/assert.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import type { JobId, UnixMillis } from "../../../engine/model/ids.ts";
import type { Job } from "../../../engine/state/cluster-state.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { taskSpec } from "../../../engine/state/jobs/task-spec.ts";
import { valueText } from "../../../engine/state/runs/carried-value.ts";
import { runAt } from "../../../engine/state/runs/read-runs.ts";
import { historyOf } from "../../../engine/state/runs/run-history.ts";
import { SCHEDULE, type Schedule } from "../../../engine/state/schedules/schedule.ts";
import { job, node, reportOf } from "../../../engine/state/testing/test-cluster.ts";
import { PutScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { ALICE, ApiCluster } from "../api-cluster.ts";
import { DAY, MINUTE } from "../weeks/definition.ts";
import { Leader } from "../weeks/leader.ts";
import { callerNamed } from "../weeks/world.ts";
import { Mismatch } from "../world.ts";
import { timesBetween } from "./calendar.ts";
import { endLateness, examineDeadline } from "./deadlines.ts";
import { type Definition, definitionMessages, EMPTY_CODE, TEAM_NAME } from "./definition.ts";
import { isSuccess, type Ledger, lastSuccessAt, newLedger, type SeenRun } from "./ledger.ts";
import { Worker } from "./worker.ts";

export type Setup = {
  readonly seed: number;
  readonly startAt: number;
  readonly definition: Definition;
  readonly failureRate: number;
  /** The chance that the source grows before a job starts. */
  readonly growthRate: number;
  readonly settings: Partial<LeaderSettings>;
};

function outcomeOf(exits: readonly number[]): string {
  if (exits.includes(1)) return "failed";
  return exits.includes(EMPTY_CODE) ? "empty" : "completed";
}

/** A cluster that loads a growing source, and checks every entry against the ledger. */
export class World {
  readonly setup: Setup;
  readonly nl = new ApiCluster();
  readonly worker: Worker;
  readonly trace: string[] = [];
  ledger: Ledger;
  /** How many more jobs of `load` the worker takes. */
  jobsLeft = Number.POSITIVE_INFINITY;
  growthRate: number;
  readonly #random: SimRandom;
  #leader: Leader;
  #lastId = 0;
  #load: Schedule | undefined;

  constructor(setup: Setup) {
    const { seed, startAt, definition, failureRate, growthRate, settings } = setup;
    this.setup = setup;
    this.nl.wait(startAt - this.nl.now);
    this.#random = new SimRandom(seed, "world");
    this.worker = new Worker(this.#random, failureRate);
    this.growthRate = growthRate;
    this.ledger = newLedger(definition, startAt);
    this.#leader = new Leader(this.nl, this.#random, settings);
    this.nl.onFacts = (facts, body) => this.#onFacts(facts, body);
  }

  newId = (): JobId => job(++this.#lastId);

  /** After a removal, as it was. */
  get load(): Schedule {
    this.#load = this.nl.state.records(SCHEDULE).get("load") ?? this.#load;
    assert(this.#load !== undefined, "load has been applied");
    return this.#load;
  }

  /** A colleague with whom `load` is shared. A plain snapshot has no teams, so this sets the team. */
  member(): Caller {
    this.nl.apply({ kind: "set-team", name: TEAM_NAME, members: ["mia"] });
    const principal = { kind: "user", name: "mia", role: "submitter" } as const;
    return withSharing({ ...ALICE, principal }, this.nl.context.replica);
  }

  expect(kind: string, found: unknown, expected: unknown): void {
    if (!Bun.deepEquals(found, expected)) throw new Mismatch(kind, found, expected);
  }

  /** Returns the kinds of the warnings. */
  async put(definition: Definition): Promise<readonly string[]> {
    const { ledger, nl } = this;
    const before = ledger.definition;
    if (!Bun.deepEquals(before.times, definition.times)) {
      ledger.formerTimes.push(...timesBetween(before.times, ledger.timedAt, nl.now));
      ledger.timedAt = nl.now;
    }
    ledger.definition = definition;
    const request = PutScheduleRequest.fromPartial({ takeOver: true, clientLevel: FEATURE_LEVEL });
    const kinds: string[] = [];
    for (const schedule of definitionMessages(definition)) {
      const put = await putSchedule(nl.context, callerNamed(definition.owner), {
        ...request,
        schedule,
      });
      this.expect("nl apply", put.ok || put.error.message, true);
      if (put.ok) kinds.push(...put.value.effects.map(({ kind }) => kind));
    }
    ledger.changedAt = this.load.updatedAt;
    return kinds;
  }

  changeLeader(): void {
    this.#leader = new Leader(this.nl, this.#random, this.setup.settings);
  }

  /** Stops at each time of a schedule and at each deadline. In an outage, only the source grows. */
  pass(millis: number, isOutage = false): void {
    const { times, reportTimes, doneBy } = this.ledger.definition;
    const end = this.nl.now + millis;
    const minutes = [...times.minutes, ...(reportTimes?.minutes ?? []), doneBy ?? 0];
    const stops = isOutage ? [] : timesBetween({ minutes, isWeekdays: false }, this.nl.now, end);
    for (const at of [...stops, end]) {
      this.nl.wait(Math.max(0, at - this.nl.now));
      this.work();
    }
  }

  /** Lets the polls of the leader notice what a user has done. */
  settle(): void {
    this.work();
    this.pass(MINUTE);
  }

  /** Until the leader and the worker are idle. Jobs run one at a time, in any order. */
  work(): void {
    for (;;) {
      Array.from(this.#leader.turns());
      const ready = [...this.nl.state.ready(this.nl.now)].filter(
        ({ scheduled }) => this.jobsLeft > 0 || scheduled?.schedule === "report",
      );
      if (ready.length === 0) return;
      this.#run(this.#random.pick(ready));
    }
  }

  #run({ id, run, scheduled }: Job): void {
    const { nl, worker } = this;
    const number = (run?.attempt ?? 0) + 1;
    const assignment = { jobId: id, number, nodeId: node(1), cause: "first" } as const;
    nl.apply({ kind: "assign-attempts", assignments: [assignment] });
    const [attempt] = nl.state.liveAttempts(node(1));
    const started = nl.state.jobs.get(id);
    assert(attempt !== undefined && started !== undefined, "a ready job is assigned");
    const seen = this.ledger.runs.get(scheduled?.runId ?? "");
    if (seen && this.#random.chance(this.growthRate)) worker.rows += 1 + this.#random.below(3);
    const exit = seen ? worker.run(nl.state, started) : { exitCode: 0 };
    if (seen) this.#noteExit(seen, started, exit);
    const times = { startedAt: nl.now, finishedAt: nl.now };
    nl.apply({
      kind: "report-attempts",
      reports: [reportOf(attempt, { end: "exited", ...exit, ...times })],
    });
  }

  #noteExit(run: SeenRun, job: Job, { exitCode, carriedResult }: ReturnType<Worker["run"]>): void {
    const { name, env } = taskSpec(this.nl.state, job, specOf(job.spec));
    const [received, previousAt] = [env["NL_PREVIOUS_RESULT"], env["NL_PREVIOUS_AT"]];
    this.trace.push(
      `    ${job.id} ${name} of ${run.id}: ${received} → ${carriedResult}, exit ${exitCode}`,
    );
    this.jobsLeft -= 1;
    run.exits.push(exitCode);
    run.isAltered ||= job.rerunCause !== undefined || job.run?.attempt !== 1;
    if (carriedResult !== undefined) run.results.push(carriedResult);
    if (this.ledger.byTime.get(run.at) !== run) return;
    this.expect("NL_PREVIOUS_RESULT", received, run.received);
    if (run.previousAt !== null)
      this.expect(
        "NL_PREVIOUS_AT",
        previousAt && Date.parse(previousAt),
        run.previousAt && run.previousAt - (run.previousAt % 1_000),
      );
  }

  #onFacts(facts: readonly Fact[], body: CommandBody): void {
    const jobs = facts.flatMap(
      (fact) => (fact.kind === "job-changed" && this.nl.state.jobs.get(fact.jobId)) || [],
    );
    for (const changed of jobs) this.#noteJob(changed, body);
    if (body.kind === "review-alerts" && body.deadlines?.some(({ name }) => name === "load"))
      examineDeadline(this);
    endLateness(this.ledger);
    if (jobs.length > 0) this.#compareValue();
    this.#leader.onFacts(facts);
  }

  #noteJob(job: Job, body: CommandBody): void {
    const { scheduled } = job;
    if (scheduled?.schedule === "report") this.#noteReport(scheduled.at);
    if (scheduled?.schedule !== "load") return;
    const run = this.ledger.runs.get(scheduled.runId) ?? this.#noteStart(job, body);
    const record = runAt(this.nl.state, this.load, scheduled.at);
    if (record?.runId !== run.id) return;
    const outcome = record.isEmpty ? "empty" : record.state;
    if (outcome === run.outcome) return;
    run.outcome = outcome;
    if (outcome !== "running") this.#noteEnd(run);
  }

  #noteStart(
    { scheduled, runCause, hasOwnValues: isTrial = false }: Job,
    body: CommandBody,
  ): SeenRun {
    const { ledger, nl, load } = this;
    const { at = 0, runId: id = "" } = scheduled ?? {};
    const order = ledger.runs.size;
    const given = body.kind === "fire-schedule" ? body.previousResult : undefined;
    if (given !== undefined) ledger.value = { text: given, at, order };
    const isOnRecord = (time: number): boolean =>
      runAt(nl.state, load, time as UnixMillis) !== undefined;
    if (runCause === "backfill") ledger.formerTimes.push(at);
    const isPast = runCause === "backfill" && at <= lastSuccessAt(ledger);
    const earlier = isPast ? ledger.byTime.get(at) : undefined;
    const previousAt = lastSuccessAt(ledger, at) || undefined;
    const hasCopy =
      earlier !== undefined && runAt(nl.state, load, at as UnixMillis)?.replaced !== undefined;
    const run = {
      ...{ id, at, order, isTrial, owner: ledger.definition.owner, mayStore: !isPast && !isTrial },
      received: hasCopy ? earlier.received : ledger.value?.text,
      previousAt: previousAt === undefined || isOnRecord(previousAt) ? previousAt : null,
      ...{ results: [], exits: [], isAltered: false, isResumed: false, outcome: "running" },
    };
    ledger.runs.set(id, run);
    ledger.byTime.set(at, run);
    this.trace.push(`  ${id} starts for ${new Date(at).toISOString()} (${runCause})`);
    return run;
  }

  /** An altered run may store one of its results. Any other success must store its only one. */
  #noteEnd(run: SeenRun): void {
    const { ledger } = this;
    const { at, order, exits, results, outcome } = run;
    this.trace.push(`  ${run.id} is ${outcome}`);
    const isPlain = !run.isAltered && outcome !== "cancelled";
    if (isPlain) this.expect("the outcome of a run", outcome, outcomeOf(exits));
    const isAllowed =
      run.mayStore && run.owner === ledger.definition.owner && order >= (ledger.value?.order ?? 0);
    const mustStore = isPlain || run.isResumed;
    run.isResumed = false;
    if (!isSuccess(run) || !isAllowed) return;
    const stored = this.#storedValue();
    const text = stored?.at === at && results.includes(stored.text) ? stored.text : undefined;
    if (text !== undefined) ledger.value = { text, at, order };
    else if (mustStore)
      this.expect("a success stores its result", stored, { text: results.at(-1), at });
  }

  /** Without a success of its own time, a report follows one that no report has followed. */
  #noteReport(at: number): void {
    const { reports, byTime } = this.ledger;
    if (reports.includes(at)) return;
    const latest = Math.max(
      0,
      ...byTime
        .values()
        .filter((run) => run.at <= at && !run.isTrial)
        .map((run) => run.at),
    );
    const followedAt = Math.max(0, ...reports.filter((one) => one < at));
    // After an edit, the calendar's latest time may precede runs of the former one.
    const [due = 0] = timesBetween(this.ledger.definition.times, at - 4 * DAY, at).slice(-1);
    const hasData =
      [latest, due].some((time) => isSuccess(byTime.get(time))) ||
      lastSuccessAt(this.ledger, at + 1) > followedAt;
    this.trace.push(`  report starts for ${new Date(at).toISOString()}`);
    this.expect("a report has new data", hasData, true);
    reports.push(at);
  }

  #storedValue(): { readonly text: string; readonly at: number } | undefined {
    const { state } = this.nl;
    const carried = historyOf(state, this.load)?.carried;
    return carried && { text: valueText(state, carried.valueId) ?? "deleted", at: carried.at };
  }

  #compareValue(): void {
    const stored = this.#storedValue();
    const { value } = this.ledger;
    const cursor = Number(stored?.text ?? 0);
    this.expect(
      "every row up to the cursor is loaded",
      Math.min(cursor, this.worker.loadedUntil),
      cursor,
    );
    this.expect("the carried value", stored, value && { text: value.text, at: value.at });
  }
}
