import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { type NodeProfile, nodeProfile } from "../node/node-profile.ts";
import type { SimRandom } from "../world/sim-random.ts";

const JOBS = {
  longShare: 0.9,
  veryLongShare: 0.7,
  stubbornShare: 0.8,
  gracesMillis: [200, 1_000],
  // Shorter and longer than the outages.
  lostAftersMillis: [0, 0, 1_800, 2_000, 2_500, 6_000],
};

const OUTAGES: NodeProfile["theme"] = {
  menu: [
    ...(["lose-node", "lose-node", "lose-node", "lose-node", "lose-node", "lose-node"] as const),
    ...(["lose-leader", "lose-leader", "kill", "kill-host", "one-way", "transfer"] as const),
  ],
  menuShare: 1,
  ticksMillis: [50, 100],
  firstFaultMillis: [1_200, 2_000],
  submitMillis: 1_500,
  longOutageMillis: [3_600, 6_500],
  jobs: JOBS,
};

/** Nothing but pauses, which must then cost no attempt. */
const PAUSES: NodeProfile["theme"] = { ...OUTAGES, firstFaultMillis: [60_000, 60_000] };

/** The worlds of the `lease` layer: mixed values of `lost_after`, on one machine or several. */
export function leaseProfile(random: SimRandom): NodeProfile {
  const machines = random.pick([
    "separate",
    "separate",
    "one",
    "one",
    "growing",
    "asleep",
  ] as const);
  return {
    ...nodeProfile(random),
    theme: machines === "asleep" ? PAUSES : OUTAGES,
    machines,
    tickMillis: random.pick(OUTAGES.ticksMillis),
    featureLevel: FEATURE_LEVEL,
    isUpgraded: false,
    faultPauseMillisMax: random.pick([1_200, 4_000]),
    hasLeaseProxies: random.chance(0.3),
    jobCount: 9,
    relatedShare: 0.1,
    changeMillisMax: machines === "growing" ? 3_000 : null,
    workerCount: random.pick([0, 1]),
    serversRunJobs: true,
    isAboutQueues: false,
    isAboutData: false,
  };
}
