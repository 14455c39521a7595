import { heapSize } from "bun:jsc";
import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import type { UnixMillis } from "../../../engine/model/ids.ts";
import { overrideLimits } from "../../../engine/model/limits.ts";
import { encodeState } from "../../../engine/state/snapshot/state-walk.ts";
import { putNightly, scheduledJob } from "../../../engine/state/testing/test-schedule.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { TEST_MILLIS } from "../../support/test-settings.ts";
import { runsTier } from "../../support/tier.ts";
import { rerunByDate } from "./actions.ts";
import { DAILY, DAY, HOUR, MINUTE, ZONES, type Zone } from "./definition.ts";
import { hasCompleted, outcomeOf } from "./ledger.ts";
import { compareDate, compareHistories } from "./readers.ts";
import { World } from "./world.ts";

// Memory is level once the tables are full. A million tombstones would take the whole year.
const YEAR = { days: 366, schedules: 20, everyMillis: MINUTE, limits: { tombstones: 50_000 } };
const SHORT = {
  days: runsTier("ci") ? 48 : 24,
  schedules: 4,
  everyMillis: 2 * HOUR,
  limits: { tombstones: 100, deletedFlows: 10, runRecords: 10, usageDays: 10 },
};
const IS_YEAR = process.env["NL_LINEAGE_YEAR"] === "1";
const { days, schedules, everyMillis, limits } = IS_YEAR ? YEAR : SHORT;

test(
  `after ${days} days next to a frequent flow, every outcome is right and memory is level`,
  async () => {
    using _ = overrideLimits(limits);
    const random = new SimRandom(1, "year");
    const world = await createWorld(random);
    const sizes = [];

    for (let day = 1; day <= days; day++) {
      await passDay(world, random);
      if (day % (days / 6) !== 0) continue;
      await compareHistories(world);
      if (IS_YEAR) console.log(`day ${day}: ${JSON.stringify(sizeOf(world))}`);
      if (day % (days / 2) === 0) sizes.push(sizeOf(world));
    }

    const runs = world.live.flatMap(({ sortedRuns }) => sortedRuns);
    for (const run of runs) await compareDate(world, run);
    const repaired = runs.filter(
      (run) => hasCompleted(run) && run.jobs.some(({ end }) => end === "failed"),
    );
    const failed = runs.filter((run) => !hasCompleted(run));
    if (IS_YEAR)
      console.log(
        `${runs.length} outcomes are right: ${repaired.length} repaired, ${failed.length} failed`,
      );
    expect(Math.min(repaired.length, failed.length)).toBeGreaterThan(0);
    for (const ledger of world.live.filter(({ definition }) => definition.needs === null)) {
      expect([...ledger.runs.keys()]).toEqual([...ledger.due.keys()]);
    }
    const [middle, end] = sizes;
    expect(end?.snapshotBytes).toBeLessThan(1.1 * (middle?.snapshotBytes ?? 0));
    expect(end?.heapBytes).toBeLessThan(1.2 * (middle?.heapBytes ?? 0));
  },
  TEST_MILLIS * (IS_YEAR ? 80 : 1),
);

/** Of each four schedules, one is monthly, and one needs the one before it. */
async function createWorld(random: SimRandom): Promise<World> {
  const settings = { collectMillis: HOUR };
  const world = new World({ seed: 1, featureLevel: FEATURE_LEVEL, failureRate: 0.1, settings });
  for (let i = 0; i < schedules; i++) {
    await world.put({
      ...DAILY,
      name: `s${i}`,
      period: i % 4 === 0 ? "monthly" : "daily",
      needs: i % 4 === 2 ? `s${i - 1}` : null,
      hour: random.below(24),
      zone: random.pick(Object.keys(ZONES) as Zone[]),
      steps: random.pick([["load"], DAILY.steps]),
    });
  }
  const { now } = world.nl;
  const jobs = DAILY.steps.map((name) => scheduledJob({ name }));
  const frequent = putNightly({ when: { kind: "every", everyMillis }, startsAt: now, jobs });
  world.nl.apply({ ...frequent, name: "frequent", nextAt: (now + everyMillis) as UnixMillis });
  return world;
}

/** Most failures are repaired within six days, and the others never. */
async function passDay(world: World, random: SimRandom): Promise<void> {
  const start = world.nl.now;
  world.trace.length = 0;
  for (let passed = everyMillis; passed <= DAY; passed += everyMillis)
    world.passUntil(start + passed);
  for (const run of world.runs
    .values()
    .filter(({ at }) => at > start - 5 * DAY)
    .toArray()) {
    if (outcomeOf(run) !== "failed" || !random.chance(0.25)) continue;
    expect(await rerunByDate(world, run, true)).toBe("ok");
    world.work();
  }
}

function sizeOf({ nl: { state } }: World) {
  Bun.gc(true);
  const heapBytes = heapSize();
  return {
    entries: state.appliedIndex,
    jobs: state.jobs.size,
    heapBytes,
    snapshotBytes: encodeState(state).length,
  };
}
