import type { SimCluster } from "../cluster.ts";
import { Approvers } from "../node/approvers.ts";
import type { SimNode } from "../node/sim-node.ts";
import type { JobMix, Workload } from "../node/workload.ts";
import { SimRandom } from "../world/sim-random.ts";

type Options = {
  readonly cluster: SimCluster<SimNode>;
  readonly seed: number;
  readonly jobs: JobMix;
};

/** Some jobs of every kind, for the worlds that are not about one subject. */
export function startMixedJobs(workload: Workload, options: Options): void {
  const { cluster, seed, jobs } = options;
  workload.schedule(jobs);
  workload.backfill();
  workload.growMemory();
  const approvals = new SimRandom(seed, "approvals");
  if (approvals.chance(0.4)) new Approvers(cluster, approvals).start();
  workload.contendForUnits();
  workload.shortJobs();
}
