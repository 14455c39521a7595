import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { type NodeProfile, nodeProfile } from "../node/node-profile.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { TriggeredRuns } from "./triggered-runs.ts";

/** The worlds of the `triggers` layer: few other jobs, and many leader changes. */
export function triggerProfile(random: SimRandom): NodeProfile {
  const profile = nodeProfile(random);
  return {
    ...profile,
    theme: {
      ...profile.theme,
      menu: ["transfer", "transfer", "kill", "isolate", "die-mid-turn", "freeze", "power"],
      menuShare: 1,
      firstFaultMillis: [500, 1_500],
    },
    featureLevel: FEATURE_LEVEL,
    isUpgraded: false,
    jobCount: 2,
    relatedShare: 0,
    changeMillisMax: null,
    workerCount: 0,
    serversRunJobs: true,
    isAboutQueues: false,
    schedules: TriggeredRuns,
    jobsKeptMillis: 600_000,
  };
}
