import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { type NodeProfile, nodeProfile } from "../node/node-profile.ts";
import type { SimRandom } from "../world/sim-random.ts";

/** The worlds of the `broken` layer: one node fails most jobs, and is never repaired. */
export function brokenProfile(random: SimRandom): NodeProfile {
  const profile = nodeProfile(random);
  return {
    ...profile,
    theme: {
      ...profile.theme,
      menu: ["transfer", "transfer", "kill", "isolate", "drain", "kill-host"],
      menuShare: 0.7,
      firstFaultMillis: [1_000, 2_500],
    },
    featureLevel: FEATURE_LEVEL,
    isUpgraded: false,
    jobCount: 2,
    relatedShare: 0,
    changeMillisMax: null,
    workerCount: random.pick([0, 1]),
    serversRunJobs: true,
    isAboutQueues: false,
    hasBrokenNode: true,
  };
}
