import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { overrideLimits } from "../../../engine/model/limits.ts";
import { frozenMachine } from "../../../engine/state/frozen/frozen-machine.ts";
import { SMALL_LIMITS, SMALL_QUEUES } from "../../lineage/small-limits.ts";
import type { NodeProfile } from "../node/node-profile.ts";
import { NodeSimulation } from "../node/node-simulation.ts";
import type { CreateWorld } from "../run.ts";
import { triggerProfile } from "../triggers/trigger-profile.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { EditedSchedules } from "./edited-schedules.ts";

const LIMITS = { ...SMALL_LIMITS, ...SMALL_QUEUES, removedScheduleMillis: 1_000 };
/** The runs of a seed outgrow this budget. */
const TINY_BUDGET = { reservedMemoryBytes: 2 ** 40, smallestBudgetBytes: 60_000 };

/** The worlds of the `records` layer: tables of a few entries, and many retention periods. */
export const createRecordsWorld: CreateWorld = (seed, trace, limits) => {
  const world = new NodeSimulation(seed, trace, limits, recordsProfile);
  return {
    observer: world.observer,
    get now() {
      return world.now;
    },
    run() {
      using _ = overrideLimits({ ...LIMITS, ...(seed % 3 === 0 && TINY_BUDGET) });
      using _frozen = frozenMachine().overrideLimits(LIMITS);
      return world.run();
    },
  };
};

function recordsProfile(random: SimRandom): NodeProfile {
  const isUpgraded = random.chance(0.35);
  const profile = triggerProfile(random);
  return {
    ...profile,
    // A node is upgraded when it restarts.
    theme: isUpgraded ? { ...profile.theme, menu: ["power", "kill", "transfer"] } : profile.theme,
    featureLevel: isUpgraded ? OLDEST_LEVEL : FEATURE_LEVEL,
    isUpgraded,
    jobCount: 0,
    jobsKeptMillis: 1_000,
    hasPauses: random.chance(0.3),
    schedules: EditedSchedules,
  };
}
