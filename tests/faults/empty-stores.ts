import { until } from "../cluster/harness/until.ts";
import type { TestCluster } from "./test-cluster.ts";
import { untilNone } from "./workload.ts";

/** What `nl help retention` states. Uploads and interrupted copies have longer periods. */
const DELETION_MILLIS = 60_000;
const STORED = ["store/??/*.pack", "store/bundles/*.bundle"];

/** Removes every job, and throws if a node keeps any of their data. All faults must have ended. */
export async function emptyStores(cluster: TestCluster): Promise<void> {
  if (storedFiles(cluster).length === 0) throw new Error("no store has any data to delete");
  await untilNone("every job is removed", async () => {
    const removed = await cluster.nl(["rm", "--all", "--yes"]);
    const { code, stdout, stderr } = await cluster.nl(["ps", "--all", "--quiet"]);
    return code === 0 && stdout === "" ? [] : [stdout, stderr, removed.stderr];
  });
  const areEmpty = (): Promise<boolean> => {
    const left = storedFiles(cluster);
    return left.length === 0 ? Promise.resolve(true) : Promise.reject(left.join(", "));
  };
  await until("every store is empty", areEmpty, DELETION_MILLIS);
}

const storedFiles = ({ nodes }: TestCluster): readonly string[] =>
  nodes.flatMap(({ directory: cwd }) =>
    STORED.flatMap((glob) => [...new Bun.Glob(glob).scanSync({ cwd, absolute: true })]),
  );
