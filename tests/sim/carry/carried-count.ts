import { OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import type { UnixMillis } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { valueText } from "../../../engine/schedules/state/runs/carried-value.ts";
import { carries } from "../../../engine/schedules/state/runs/carry.ts";
import { historyOf } from "../../../engine/schedules/state/runs/run-history.ts";
import { SCHEDULE, type ScheduleSpec } from "../../../engine/schedules/state/schedule.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { scheduledJob } from "../../../engine/state/testing/test-schedule.ts";
import { must } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import type { NodeProfile, ScheduleWorkload } from "../node/node-profile.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import { EMPTY_CHANCE, FAILURE_CHANCE, scriptCommand } from "../node/sim-task.ts";
import { triggerProfile } from "../triggers/trigger-profile.ts";
import { EPOCH_MILLIS } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";

const NAME = "a carried result advances with each successful run, and with no other";
const SCHEDULE_NAME = "cursor";
const EVERY_MILLIS = 300;
const SUCCESSES_MIN = 5;
/** The last step of a run with `carry`. */
const COUNTED = "counted";

/** The worlds of the `carry` layer: many leader changes. Half of them are upgraded meanwhile. */
export function carryProfile(random: SimRandom): NodeProfile {
  const profile = { ...triggerProfile(random), schedules: CarriedCount };
  if (random.chance(0.5)) return profile;
  return {
    ...profile,
    // A node is upgraded when it restarts.
    theme: { ...profile.theme, menu: ["power-all", "kill", "transfer"] },
    featureLevel: OLDEST_LEVEL,
    isUpgraded: true,
  };
}

/**
 * A schedule whose first step returns the value that it received plus one, and whose runs can fail
 * or be empty. Its carried result must therefore be the number of runs that have succeeded.
 */
class CarriedCount implements ScheduleWorkload {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #commands: RepeatedCommands;
  #isStopped = false;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom) {
    this.#cluster = cluster;
    this.#random = random;
    this.#commands = new RepeatedCommands(cluster, random);
  }

  start(): void {
    this.#put([this.#step("extract", {})]);
  }

  stop(): void {
    this.#isStopped = true;
  }

  onFacts(_: readonly Fact[], view: ClusterView): void {
    const schedule = view.records(SCHEDULE).get(SCHEDULE_NAME);
    if (schedule === undefined) return;
    const carried = Number(valueText(view, historyOf(view, schedule)?.carried?.valueId) ?? 0);
    const { length: count } = [...view.finished()].filter(
      ({ state, spec }) => state === "completed" && specOf(spec).name === COUNTED,
    );
    must(carried === count, NAME, () => `it is ${carried} after ${count} successful runs`);
    const { coverage } = this.#cluster.observer;
    coverage.carriedResults = Math.max(coverage.carriedResults, carried);
    if (this.#commands.unanswered > 0 || schedule.paused) return;
    if (!carries(schedule)) this.#addCarry();
    else if (this.#isStopped && count >= SUCCESSES_MIN) this.#pause();
  }

  unmetCondition(view: ClusterView): string {
    const isPaused = view.records(SCHEDULE).get(SCHEDULE_NAME)?.paused === true;
    return isPaused && this.#commands.unanswered === 0 ? "" : "too few runs have succeeded";
  }

  #pause(): void {
    const pause = { kind: "pause-schedule", name: SCHEDULE_NAME, paused: true } as const;
    this.#commands.until({ ...pause, mayChangeAny: true }, () => {});
  }

  #addCarry(): void {
    const env = { [FAILURE_CHANCE]: "0.15" };
    const extract = { carry: true, emptyOnExit: 99, env: { ...env, [EMPTY_CHANCE]: "0.2" } };
    const after = [{ job: "extract", when: "success" }] as const;
    this.#put([this.#step("extract", extract), this.#step(COUNTED, { after, env })]);
  }

  #put(jobs: ScheduleSpec["jobs"]): void {
    const order: ScheduleSpec = {
      when: { kind: "every", everyMillis: EVERY_MILLIS },
      timezone: "UTC",
      startsAt: EPOCH_MILLIS as UnixMillis,
      overlap: this.#random.pick(["skip", "queue"] as const),
      catchUpMax: 1,
      jitterMillis: 0,
      jobs,
    };
    const nextAt = (EPOCH_MILLIS + EVERY_MILLIS) as UnixMillis;
    const put = { kind: "put-schedule", name: SCHEDULE_NAME, order, nextAt, paused: null } as const;
    this.#commands.until({ ...put, mayUseAll: true }, () => {});
  }

  #step(name: string, change: Partial<JobSpec>) {
    const script = { runMillis: this.#random.pick([5, 50]), exitCode: 0, exitsOnTerm: true };
    return scheduledJob({
      name,
      driver: "plain",
      isOnLostExplicit: true,
      command: scriptCommand(script),
      ...change,
    });
  }
}
