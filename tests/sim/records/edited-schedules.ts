import { assert } from "../../../engine/lib/assert.ts";
import { type JobId, mintJobId, type UnixMillis } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { LIMITS } from "../../../engine/model/limits.ts";
import { scheduleHistory } from "../../../engine/schedules/api/schedule-history.ts";
import { BACKFILL, type Backfill, WHOLE_RUNS } from "../../../engine/schedules/state/backfill.ts";
import { SCHEDULE, type Schedule } from "../../../engine/schedules/state/schedule.ts";
import type { ClusterView, Job } from "../../../engine/state/cluster-state.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { bindFlow } from "../../../engine/state/flows/bind-flow.ts";
import { flowById } from "../../../engine/state/flows/flow.ts";
import { isJobFinished } from "../../../engine/state/jobs/attempts/attempt-lifecycle.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { putNightly } from "../../../engine/state/testing/test-schedule.ts";
import type { ScheduleFiring } from "../../../proto/gen/nl/v1/schedules.ts";
import { must } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import { scriptCommand } from "../node/sim-task.ts";
import { EPOCH_MILLIS } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";

/** The newest run of a time. */
type SeenRun = {
  readonly first: Job;
  /** In submission order. Another user's rerun is not among them. */
  readonly jobs: Map<JobId, Job>;
};

const NAME = "the history reports what happened";
const NAMES = ["etl", "etl", "renamed", "report"];

/** Two users edit, pause, remove, repair and backfill schedules, next to unrelated flows. */
export class EditedSchedules {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #users: readonly [RepeatedCommands, RepeatedCommands];
  /** By the schedule's `createdIndex`, and by time. */
  readonly #runs = new Map<number, Map<number, SeenRun>>();
  #schedules: readonly Schedule[] = [];
  #seenIndex = 0;
  #isStopped = false;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom) {
    this.#cluster = cluster;
    this.#random = random;
    this.#users = [
      new RepeatedCommands(cluster, random),
      new RepeatedCommands(cluster, random, "user/bob"),
    ];
  }

  start(): void {
    this.#send(this.#definition("etl"));
    this.#actLater();
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Called for every node. Only the first to apply an entry has news. */
  onFacts(facts: readonly Fact[], view: ClusterView): void {
    if (view.appliedIndex <= this.#seenIndex) return;
    this.#seenIndex = view.appliedIndex;
    this.#schedules = [...view.records(SCHEDULE).values()];
    if (facts.length === 0) return;
    for (const job of view.jobs.values()) this.#note(job);
    for (const schedule of this.#schedules) this.#check(view, schedule);
  }

  unmetCondition(): string {
    if (this.#users.some(({ unanswered }) => unanswered > 0)) return "an edit has no answer";
    return this.#schedules.every(({ paused }) => paused) ? "" : "a schedule is not paused";
  }

  #note(job: Job): void {
    if (job.scheduled === null) return;
    const { createdIndex, at, runId } = job.scheduled;
    const runs = this.#runs.getOrInsert(createdIndex, new Map());
    const isNewer =
      !job.links?.rerunOf && job.submittedIndex > (runs.get(at)?.first.submittedIndex ?? 0);
    if (isNewer) runs.set(at, { first: job, jobs: new Map() });
    const run = runs.get(at);
    if (run?.first.scheduled?.runId !== runId) return;
    if (job.principal === run.first.principal) run.jobs.set(job.id, job);
  }

  #check(view: ClusterView, schedule: Schedule): void {
    const history = scheduleHistory(view, schedule, {
      limit: 1_000,
      before: Number.POSITIVE_INFINITY,
    });
    for (const [at, run] of this.#runs.get(schedule.createdIndex) ?? []) {
      const entry = history.find(({ instant }) => instant === at);
      const isStored = view.jobs.has(run.first.id);
      const isOld = history.filter(({ instant }) => instant > at).length >= LIMITS.runRecords;
      if (entry === undefined && isOld && !isStored) continue;
      checkEntry(entry, run);
      checkFlow(view, run);
      checkBackfill(view.records(BACKFILL).get(schedule.id), run);
      this.#cluster.observer.coverage.recordsWithoutJobs += Number(!isStored);
    }
  }

  #actLater(): void {
    this.#cluster.time.after(this.#random.between(100, 400), () => {
      const active = this.#schedules.filter(({ paused }) => !paused);
      const commands = this.#isStopped ? active.map(({ id }) => pause(id, true)) : this.#choose();
      for (const command of commands) this.#send(command);
      this.#actLater();
    });
  }

  #send(command: CommandBody): void {
    const isTakeOver = command.kind === "put-schedule" && this.#random.chance(0.1);
    this.#users[isTakeOver ? 1 : 0].until(command, () => {});
  }

  #choose(): readonly CommandBody[] {
    const name = this.#random.pick(NAMES);
    const schedule = this.#schedules.find(({ id }) => id === name);
    if (schedule === undefined) return [this.#definition(name)];
    return this.#random.pick<() => readonly CommandBody[]>([
      () => [this.#definition(name)],
      () => [pause(name, !schedule.paused)],
      () => [{ kind: "remove-schedule", name, mayChangeAny: true }],
      () => this.#repairs(schedule),
      () => this.#repairs(schedule),
      () => [this.#backfill(schedule)],
      () => Array.from({ length: LIMITS.flows + 1 }, () => this.#unrelatedFlow()),
    ])();
  }

  #definition(name: string): CommandBody {
    const random = this.#random;
    const everyMillis = random.pick([400, 600]);
    const steps = random.pick([["load"], ["load", "count"]]);
    const put = putNightly({
      when: { kind: "every", everyMillis },
      startsAt: EPOCH_MILLIS as UnixMillis,
      timezone: random.pick(["UTC", "Asia/Tokyo"]),
      overlap: random.pick(["skip", "queue", "allow"]),
      jobs: steps.map((step) => ({ name: step, spec: encodeSpec(this.#spec(step)), secrets: [] })),
      ...random.pick([{}, { keepRuns: 2 }, { keepMillis: 2_000 }]),
      ...(name === "report" && { needs: [random.pick(["etl", "renamed"])] }),
    });
    const nextAt =
      EPOCH_MILLIS + Math.ceil((this.#cluster.time.now + 1) / everyMillis) * everyMillis;
    return { ...put, name, nextAt: nextAt as UnixMillis, mayUseAll: true };
  }

  #repairs({ createdIndex }: Schedule): readonly CommandBody[] {
    const runs = [...(this.#runs.get(createdIndex)?.values() ?? [])].slice(-3);
    const failed = runs.flatMap(latestJobs).filter(({ state }) => state === "failed");
    return failed.map(({ id, spec }) => ({
      kind: "submit-jobs",
      jobs: [
        {
          jobId: this.#mint(),
          spec: encodeSpec(this.#spec(specOf(spec).name)),
          rerunOf: id,
        },
      ],
    }));
  }

  #backfill({ id: name, revision, when, timezone, startsAt, lastAt }: Schedule): CommandBody {
    const range = { from: lastAt, to: lastAt, total: 1, maxParallel: 1, rerun: true };
    const plan = { when, timezone, startsAt, backfillId: this.#mint(), ...range, ...WHOLE_RUNS };
    return { kind: "start-backfill", name, revision, plan };
  }

  #unrelatedFlow(): CommandBody {
    const jobs = [{ name: "other", spec: this.#spec("other") }];
    const flow = bindFlow({ flowId: this.#mint(), name: "other", jobs });
    assert(flow.ok, "the flow is valid");
    return { kind: "submit-flow", flow: flow.value, mayUseAll: false };
  }

  #spec(name: string): JobSpec {
    const exitCode = Number(this.#random.chance(0.35));
    const script = { runMillis: this.#random.pick([5, 50, 200]), exitCode, exitsOnTerm: true };
    return specWith({
      name,
      driver: "plain",
      isOnLostExplicit: true,
      command: scriptCommand(script),
    });
  }

  #mint(): JobId {
    return mintJobId((n) => this.#random.below(n));
  }
}

const pause = (name: string, paused: boolean): CommandBody => ({
  kind: "pause-schedule",
  name,
  paused,
  mayChangeAny: true,
});

const latestJobs = ({ jobs }: SeenRun): readonly Job[] => [
  ...new Map(jobs.values().map((job) => [job.scheduled?.step, job])).values(),
];

function outcomeOf(run: SeenRun): string {
  if (!run.jobs.values().every(isJobFinished)) return "running";
  const latest = latestJobs(run);
  return (
    ["failed", "cancelled"].find((end) => latest.some(({ state }) => state === end)) ?? "completed"
  );
}

function checkEntry(entry: ScheduleFiring | undefined, run: SeenRun): void {
  const { schedule, at, timezone } = run.first.scheduled ?? {};
  const found = `${entry?.state} in ${entry?.timezone}`;
  const expected = `${outcomeOf(run)} in ${timezone}`;
  must(found === expected, NAME, () => `${schedule} of ${at} is ${found}, not ${expected}`);
}

function checkFlow(view: ClusterView, { first: { id, links } }: SeenRun): void {
  if (!links?.flow || !view.jobs.has(id)) return;
  must(flowById(view, links.flow) !== undefined, NAME, () => `${id} has outlived its flow`);
}

/** In another time zone than that of the request, a run can get another date. */
function checkBackfill(backfill: Backfill | undefined, { first }: SeenRun): void {
  const { runId, timezone } = first.scheduled ?? {};
  if (!backfill?.running.some((one) => one.runId === runId)) return;
  const describe = () => `a backfill in ${backfill.timezone} has started ${runId} in ${timezone}`;
  must(timezone === backfill.timezone, NAME, describe);
}
