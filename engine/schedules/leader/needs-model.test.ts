import { expect, test } from "bun:test";
import { SimRandom } from "../../../tests/sim/world/sim-random.ts";
import { runsTier } from "../../../tests/support/tier.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { CommandBody } from "../../state/command.ts";
import { job, TestCluster } from "../../state/testing/test-cluster.ts";
import { minute, putNightly } from "../../state/testing/test-schedule.ts";
import { healthOf } from "../state/alerts/schedule-health.ts";
import type { FireSchedule } from "../state/fire-schedule.ts";
import { SCHEDULE, type Schedule, type ScheduleSpec } from "../state/schedule.ts";
import { reviewSchedule } from "./due-alerts.ts";
import { neededTimes } from "./needed-times.ts";
import { WaitingRuns } from "./waiting-runs.ts";

const SEEDS = Number(process.env["NL_MODEL_SEEDS"] ?? (runsTier("ci") ? 100 : 4));
const STEPS = 60;
const ETL_MINUTES = 3;

type State = "running" | "completed" | "failed" | "cancelled";

/** The newest job for one time of `etl`. */
type EtlRun = { readonly number: number; readonly hasOwnValues: boolean; state: State };

/** The rule as the manual states it. `report` is due every minute, and needs `etl`. */
class Model {
  readonly etl = new Map<UnixMillis, EtlRun>();
  readonly report = new Map<UnixMillis, "waiting" | "started" | "skipped">();
  /** False while the schedules have two owners, and one has left their team. */
  isValid = true;

  get waiting(): readonly UnixMillis[] {
    return [...this.report.keys()].filter((at) => this.report.get(at) === "waiting");
  }

  needed(until: UnixMillis): State | undefined {
    const runs = [...this.etl].filter(([at, run]) => at <= until && !run.hasOwnValues);
    return runs.sort(([a], [b]) => a - b).at(-1)?.[1].state;
  }

  settle(): void {
    if (!this.isValid) return;
    for (const at of this.waiting) {
      if (this.needed(at) === undefined) this.report.set(at, "skipped");
      if (this.needed(at) === "completed") this.report.set(at, "started");
    }
  }
}

/** A state whose waiting runs are reviewed only when `WaitingRuns` finds them concerned. */
class Cluster extends TestCluster {
  /** How many schedules were examined. */
  checks = 0;
  readonly reportOwner: string;
  readonly #runs = new WaitingRuns();
  readonly #concerned = new Set<string>();
  #lastNumber = 0;

  constructor(reportOwner = "alice") {
    super({ state: new TestCluster({ nodes: 1 }).state });
    this.reportOwner = reportOwner;
  }

  override change(body: CommandBody): ReturnType<TestCluster["change"]> {
    const user = "name" in body && body.name === "report" ? this.reportOwner : "alice";
    const change = super.change(body, { principal: `user/${user}` });
    for (const name of this.#runs.concerned(this.state, change.facts)) this.#concerned.add(name);
    return change;
  }

  schedule(name: string): Schedule {
    return this.state.records(SCHEDULE).get(name) as Schedule;
  }

  put(name: string, change: Partial<ScheduleSpec>): void {
    this.run({ ...putNightly({ overlap: "allow", team: "data", ...change }), name });
  }

  newNumber(): number {
    return ++this.#lastNumber;
  }

  /** Returns the number of the run's job, if it starts. */
  fire(name: string, change: Partial<FireSchedule> = {}): number {
    const [number, schedule] = [this.newNumber(), this.schedule(name)];
    const ids = { flowId: job(number), jobIds: [job(number)] };
    const times = { instant: this.now, nextAt: null, missedAt: null };
    const needs = neededTimes(this.state, schedule, this.now);
    const target = { name, revision: schedule.revision, mayChangeAny: false };
    this.run({
      kind: "fire-schedule",
      cause: "due",
      ...target,
      ...times,
      ...ids,
      needs,
      ...change,
    });
    return number;
  }

  /** Does the leader's work until none is left. The jobs that it starts succeed. */
  settle(): void {
    for (const name of this.#concerned) {
      this.#concerned.delete(name);
      this.checks += 1;
      const schedule = this.state.records(SCHEDULE).get(name);
      const next = schedule && this.#runs.nextReview(this.state, schedule, this.now);
      if (next?.kind !== "fire") continue;
      const number = this.fire(name, {
        cause: "needs",
        instant: next.instant,
        needs: next.needs ?? [],
      });
      if (this.state.jobs.has(job(number))) this.end(number, "completed");
    }
  }

  end(number: number, state: State): void {
    if (state === "cancelled") return void this.cancel(number);
    this.assign(number);
    this.finish(number, state === "failed" ? 1 : 0);
  }
}

type World = { readonly cluster: Cluster; readonly model: Model; readonly random: SimRandom };

const minutesOf = (at: UnixMillis): number => Math.floor((at - minute(0)) / 60_000);

const OWNERS = ["alice", "bob"];

function setMembers({ cluster, model }: World, members: readonly string[]): void {
  if (cluster.reportOwner === "alice") return;
  cluster.run({ kind: "set-team", name: "data", members });
  model.isValid = members.length === OWNERS.length;
}

function applyBoth(world: World): void {
  const { cluster } = world;
  setMembers(world, OWNERS);
  const minutes = minutesOf(cluster.now);
  const when = { kind: "every", everyMillis: ETL_MINUTES * 60_000 } as const;
  cluster.put("etl", { when, startsAt: minute(minutes - (minutes % ETL_MINUTES)) });
  cluster.put("report", { needs: ["etl"] });
}

function started({ cluster, model }: World, number: number, hasOwnValues = false): void {
  const at = cluster.job(number).scheduled?.at as UnixMillis;
  model.etl.set(at, { number, hasOwnValues, state: "running" });
}

function pickRun({ model, random }: World, isRunning: boolean): EtlRun | undefined {
  const runs = [...model.etl.values()].filter(({ state }) => (state === "running") === isRunning);
  return runs.length === 0 ? undefined : random.pick(runs.slice(-4));
}

const OPERATIONS = {
  nextMinute(world) {
    const { cluster, model, random } = world;
    const minutes = minutesOf(cluster.now) + 1;
    cluster.now = minute(minutes);
    // Times that are equal are decided in either order.
    for (const name of random.pick([
      ["etl", "report"],
      ["report", "etl"],
    ])) {
      if (name === "report") cluster.fire(name);
      else if (minutes % ETL_MINUTES === 0) started(world, cluster.fire(name));
      cluster.settle();
    }
    model.report.set(cluster.now, "waiting");
  },
  end(world) {
    const run = pickRun(world, true);
    if (run === undefined) return;
    run.state = world.random.pick(["completed", "completed", "failed", "failed", "cancelled"]);
    world.cluster.end(run.number, run.state);
  },
  manual: (world) => started(world, world.cluster.fire("etl", { cause: "asked" })),
  otherValues(world) {
    const { jobs } = world.cluster.schedule("etl");
    started(world, world.cluster.fire("etl", { cause: "asked", jobs }), true);
  },
  webhook(world) {
    const { cluster } = world;
    const [number, { revision }] = [cluster.newNumber(), cluster.schedule("etl")];
    const delivery = { name: "etl", revision, runId: job(number), body: new Uint8Array() };
    cluster.run({ kind: "start-delivery", cause: "webhook", ...delivery });
    started(world, number);
  },
  rerun(world) {
    const { cluster } = world;
    const [run, number] = [pickRun(world, false), cluster.newNumber()];
    if (run === undefined) return;
    const rerun = { jobId: job(number), spec: cluster.job(run.number).spec.bytes };
    cluster.run({ kind: "submit-jobs", jobs: [{ ...rerun, rerunOf: job(run.number) }] });
    started(world, number, run.hasOwnValues);
  },
  backfill(world) {
    const { cluster, model, random } = world;
    const steps = Math.floor(minutesOf(cluster.now) / ETL_MINUTES) - random.below(3);
    const at = minute(steps * ETL_MINUTES);
    if (model.etl.get(at)?.state === "running") return;
    const [number, { revision, when, timezone, startsAt }] = [
      cluster.newNumber(),
      cluster.schedule("etl"),
    ];
    const backfillId: JobId = job(number);
    const range = { when, timezone, startsAt, from: at, to: at, total: 1, maxParallel: 1 };
    const plan = { ...range, backfillId, rerun: true, fromStep: "", onlyStep: "" };
    const target = { name: "etl", backfillId };
    if (cluster.run({ kind: "start-backfill", name: "etl", revision, plan }).kind !== "ok") return;
    cluster.run({
      kind: "advance-backfill",
      ...target,
      instant: at,
      nextAt: null,
      runId: backfillId,
    });
    started(world, number);
    const run = model.etl.get(at) as EtlRun;
    run.state = random.pick(["completed", "failed"]);
    cluster.end(number, run.state);
    cluster.run({
      kind: "advance-backfill",
      ...target,
      instant: null,
      nextAt: null,
      runId: backfillId,
    });
  },
  deleteOtherValues({ cluster, model }) {
    const isDeleted = (run?: EtlRun): boolean =>
      run?.hasOwnValues === true && run.state !== "running";
    for (const { id, scheduled } of [...cluster.state.jobs.values()]) {
      if (scheduled?.schedule === "etl" && isDeleted(model.etl.get(scheduled.at)))
        cluster.collect(Number(id));
    }
    for (const [at, run] of model.etl) if (isDeleted(run)) model.etl.delete(at);
  },
  cancelWaiting({ cluster, model, random }) {
    if (model.waiting.length === 0) return;
    const instant = random.pick(model.waiting);
    cluster.run({ kind: "cancel-waiting-run", name: "report", instant, mayChangeAny: false });
    model.report.set(instant, "skipped");
  },
  changeMembers: (world) =>
    setMembers(world, world.model.isValid ? [world.random.pick(OWNERS)] : OWNERS),
  removeAndApply(world) {
    const { cluster, model } = world;
    for (const name of ["report", "etl"])
      cluster.run({ kind: "remove-schedule", name, mayChangeAny: false });
    applyBoth(world);
    for (const at of model.waiting) model.report.set(at, "skipped");
  },
} satisfies Record<string, (world: World) => void>;

type Operation = keyof typeof OPERATIONS;

const WEIGHTED = [
  ...Object.keys(OPERATIONS),
  ...Array(4).fill(["nextMinute", "end"]).flat(),
] as Operation[];

/** What differs between the cluster and the model after the operations of a seed, or null. */
function firstDifference(seed: number, reportOwner: string): object | null {
  const world = {
    cluster: new Cluster(reportOwner),
    model: new Model(),
    random: new SimRandom(seed, "needs"),
  };
  const { cluster, model, random } = world;
  const done: Operation[] = [];
  applyBoth(world);
  while (done.length < STEPS) {
    done.push(random.pick(WEIGHTED));
    cluster.wait(1_100);
    OPERATIONS[done.at(-1) as Operation](world);
    cluster.settle();
    model.settle();
    const report = cluster.schedule("report");
    const { state: view, now } = cluster;
    const watched = { view, schedule: report, health: healthOf(view, "report", now), now };
    const changes = reviewSchedule(watched, now)?.changes ?? [];
    const isStuck = changes.some(({ detail }) => detail.includes("is waiting for etl"));
    const actual = {
      started: [...cluster.state.scheduledJobs(report).byTime.keys()].sort(),
      waiting: (report.blocked ?? []).map(({ at }) => at),
      isStuck,
    };
    const hasFailure = model.waiting.some((at) => !model.isValid || model.needed(at) !== "running");
    const expected = {
      started: [...model.report.keys()].filter((at) => model.report.get(at) === "started"),
      waiting: model.waiting,
      isStuck: hasFailure,
    };
    if (!Bun.deepEquals(actual, expected)) return { seed, done, actual, expected };
  }
  return null;
}

test.each(OWNERS)(
  "needs agrees with its model after each random operation, if %s owns report",
  (owner) => {
    for (let seed = 1; seed <= SEEDS; seed++) expect(firstDifference(seed, owner)).toBeNull();
  },
);

test("releasing a chain of ten times as many schedules examines ten times as many", () => {
  const checksFor = (length: number): number => {
    const cluster = new Cluster();
    for (let i = 0; i < length; i++) cluster.put(`s${i}`, i === 0 ? {} : { needs: [`s${i - 1}`] });
    cluster.now = minute(1);
    const [first = 0] = Array.from({ length }, (_, i) => cluster.fire(`s${i}`));
    cluster.settle();
    cluster.end(first, "completed");
    cluster.settle();
    expect(cluster.state.jobs.size).toBe(length);
    return cluster.checks;
  };

  expect(checksFor(300)).toBeLessThan(11 * checksFor(30));
});
