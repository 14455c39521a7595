import { existsSync, readdirSync } from "node:fs";
import { rename } from "node:fs/promises";
import { nlFailure } from "../cli/nl-failure.ts";
import type { World } from "../cli/world.ts";
import { clusterFile, readClusterFile } from "../data-root/cluster-file.ts";
import { forPeople } from "../data-root/data-root.ts";
import { reportOtherNodes } from "./other-nodes.ts";
import { stopCluster } from "./stop-cluster.ts";

/** Stops the cluster in `root` and renames its directory. Only nl's own directories are moved. */
export async function moveAside(root: string, world: World): Promise<void> {
  if (!existsSync(root)) return;
  if (!existsSync(clusterFile(root))) {
    if (readdirSync(root).length === 0) return;
    throw nlFailure(
      "refused",
      `${root} is not an nl cluster directory and was not moved`,
      "use another directory: --data DIR",
    );
  }
  const read = readClusterFile(root);
  if (read.ok && read.value !== null) {
    await reportOtherNodes({ root, cluster: read.value, only: undefined, report: world.err });
  }
  const { stuck } = await stopCluster(root, { graceMillis: 0, report: world.err });
  if (stuck.length > 0) {
    throw nlFailure(
      "refused",
      `a process of ${stuck.join(", ")} did not stop`,
      "nothing was moved",
    );
  }
  const aside = `${root}.${stampOf(world.now())}`;
  await rename(root, aside);
  world.err(`moved the old data to ${forPeople(aside, world.env)}\n`);
}

/** `2026-11-22T050112`, UTC. */
const stampOf = (now: number): string =>
  new Date(now).toISOString().slice(0, 19).replaceAll(":", "");
