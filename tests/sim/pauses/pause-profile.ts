import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { type NodeProfile, nodeProfile } from "../node/node-profile.ts";
import type { SimRandom } from "../world/sim-random.ts";

/** The worlds of the `pauses` layer: the usual faults and jobs, half of them assigned ahead. */
export function pauseProfile(random: SimRandom): NodeProfile {
  const isAboutQueues = random.chance(0.5);
  return {
    ...nodeProfile(random),
    featureLevel: FEATURE_LEVEL,
    isUpgraded: false,
    jobCount: isAboutQueues ? 3 : 14,
    relatedShare: isAboutQueues ? 0 : 0.4,
    workerCount: random.chance(0.5) ? 1 : 0,
    serversRunJobs: true,
    isAboutQueues,
    hasPauses: true,
  };
}
