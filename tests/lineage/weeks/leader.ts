import { startRetention } from "../../../engine/leader/collect-jobs.ts";
import { type LeaderDutiesOptions, Leadership } from "../../../engine/leader/leadership.ts";
import type { FreeMemory } from "../../../engine/leader/retention/free-memory.ts";
import { LEADER_DEFAULTS, type LeaderSettings } from "../../../engine/leader/settings.ts";
import { assert } from "../../../engine/lib/assert.ts";
import type { NodeId, Term } from "../../../engine/model/ids.ts";
import { LIMITS } from "../../../engine/model/limits.ts";
import type { Random } from "../../../engine/platform/random.ts";
import { awaitedNeed } from "../../../engine/schedules/api/backfill/need-verdicts.ts";
import { planBackfillRun } from "../../../engine/schedules/api/reruns/plan-backfill-run.ts";
import { FireSchedules } from "../../../engine/schedules/leader/fire-schedules.ts";
import { maintainRunRecords } from "../../../engine/schedules/leader/maintain-run-records.ts";
import { RunBackfills } from "../../../engine/schedules/leader/run-backfills.ts";
import { WatchSchedules } from "../../../engine/schedules/leader/watch-schedules.ts";
import { LEADER_SCHEDULE_CALLS } from "../../../engine/schedules/leader-plugin.ts";
import { pausedMillis } from "../../../engine/state/cluster/pause.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import type { ApiCluster } from "../api-cluster.ts";

type Timer = { readonly at: number; readonly callback: () => void };

const TURNS_MAX = 100_000;

/**
 * One term of the real duties for schedules and retention. The clock may jump: an overdue poll runs
 * once, so a week costs no more than the work in it.
 */
export class Leader {
  /** The end of the machine's last sleep. */
  wokeAt = 0;
  /** Null until the term has begun. */
  memory: FreeMemory | null = null;
  readonly #nl: ApiCluster;
  readonly #timers = new Set<Timer>();
  #suspects = new Set<NodeId>();
  #lowOnDisk = new Set<NodeId>();
  readonly #nodes = {
    suspects: () => this.#suspects,
    lowOnDisk: () => this.#lowOnDisk,
    heard: () => [],
  };
  readonly #schedules: FireSchedules;
  readonly #duties: readonly (FireSchedules | RunBackfills | WatchSchedules)[];

  constructor(nl: ApiCluster, random: Random, settings: Partial<LeaderSettings> = {}) {
    this.#nl = nl;
    const after = (millis: number, callback: () => void) => {
      const timer = { at: nl.now + millis, callback };
      this.#timers.add(timer);
      return () => this.#timers.delete(timer);
    };
    // Only what these duties use.
    const options = {
      nodeId: "n1",
      replica: nl.context.replica,
      clock: { monotonicMillis: () => nl.now },
      timers: { after, soon: (callback: () => void) => after(0, callback) },
      logger: { log: () => {} },
      settings: {
        ...LEADER_DEFAULTS,
        finishedMax: LIMITS.finishedJobs,
        endedMillisMin: 5_000,
        ...settings,
      },
      random,
    } as unknown as LeaderDutiesOptions;
    const leadership = new Leadership(1 as Term, options, LEADER_SCHEDULE_CALLS);
    const sleeps = {
      inactiveMillis: (millis: number) =>
        pausedMillis(nl.state, nl.now - millis, nl.now) +
        Math.max(0, this.wokeAt - nl.now + millis),
    };
    this.#schedules = new FireSchedules(leadership, this.#nodes, sleeps);
    this.#duties = [
      this.#schedules,
      new RunBackfills(leadership, { planBackfillRun, awaitedNeed }),
      new WatchSchedules(leadership, sleeps),
    ];
    after(0, () => {
      for (const duty of this.#duties) duty.start();
      this.memory = startRetention(leadership, () => {});
      maintainRunRecords(leadership);
    });
  }

  setSuspects(nodeIds: readonly NodeId[]): void {
    this.#suspects = new Set(nodeIds);
    this.#schedules.onNodesChanged();
  }

  setLowOnDisk(nodeIds: readonly NodeId[]): void {
    this.#lowOnDisk = new Set(nodeIds);
    this.#schedules.onNodesChanged();
  }

  onFacts(facts: readonly Fact[]): void {
    for (const duty of this.#duties) duty.onFacts(facts);
    this.memory?.consider();
  }

  /** Runs the timers that are due, and those that they set for now. */
  *turns(): Generator<void> {
    let turns = 0;
    for (const timer of this.#timers) {
      if (timer.at > this.#nl.now) continue;
      assert(++turns < TURNS_MAX, "the leader becomes idle");
      this.#timers.delete(timer);
      yield timer.callback();
    }
  }
}
