import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { until } from "../../cluster/harness/until.ts";
import { readHash, withBystander } from "../jobs.ts";
import { check, type Workload, type Year } from "../year.ts";
import { must } from "../year-cluster.ts";
import { ENOUGH_BYTES, MIB } from "../year-disk.ts";

/**
 * The upgrade from the last release, during a job. It deletes nothing, although the disk is so full
 * that the stores exceed their default limit.
 */
export function upgrade(year: Year): Workload {
  const { cluster, disk } = year;
  let summary = "none";
  const readFiles = async (ids: readonly string[]): Promise<readonly string[]> => {
    const hashes: string[] = [];
    for (const id of ids) hashes.push(await readHash(year, "admin", id));
    return hashes;
  };
  const run = async (): Promise<void> => {
    const { jobs } = must(await cluster.client("admin").listJobs({ name: "experiment", limit: 6 }));
    const ids = jobs.map(({ id }) => id);
    const before = await readFiles(ids);
    year.squeezedOn = year.today.number;
    disk.fillTo(ENOUGH_BYTES - 6 * MIB);
    try {
      const over = cluster.nodeIds.filter((id) => cluster.jobDataBytes(id) > year.limitOf(id));
      check(over.length > 0, "no store exceeds its limit");
      cluster.install(year.binary);
      await withBystander(year, () => cluster.up("--upgrade"));
      await until("the feature level has risen", async () => {
        return must(await cluster.client("admin").getStatus()).featureLevel === FEATURE_LEVEL;
      });
      const after = await readFiles(ids);
      check(Bun.deepEquals(after, before), `the upgrade has deleted files: ${after}`);
      summary = `on day ${year.today.number}, with ${over.length} stores over their limit`;
    } finally {
      await year.releaseDisk();
    }
  };
  return {
    name: "upgrade",
    plan: ({ number }) => (number === year.upgradeDay ? [["13:00", run]] : []),
    finish: () => summary,
  };
}
