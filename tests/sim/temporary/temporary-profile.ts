import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { type NodeProfile, nodeProfile } from "../node/node-profile.ts";
import type { SimRandom } from "../world/sim-random.ts";

/** The worlds of the `temporary` layer: 200 workers come and go while servers fail. */
export function temporaryProfile(random: SimRandom): NodeProfile {
  const profile = nodeProfile(random);
  return {
    ...profile,
    theme: {
      ...profile.theme,
      menu: ["kill", "power", "transfer", "isolate", "lose-leader"],
      menuShare: 1,
    },
    temporaryWorkerCount: 200,
    faultyMillis: 20_000,
    nodeCount: 3,
    tickMillis: 50,
    snapshots: { ...profile.snapshots, entries: 500, recordsPerSlice: 64 },
    featureLevel: FEATURE_LEVEL,
    isUpgraded: false,
    faultPauseMillisMax: 8_000,
    jobCount: 0,
    relatedShare: 0,
    changeMillisMax: null,
    workerCount: 1,
    serversRunJobs: true,
    isAboutQueues: false,
    isAboutData: false,
  };
}
