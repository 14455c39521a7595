import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import { orFail } from "../cli/nl-failure.ts";
import { rejectOldCluster } from "../cluster/add/binary-level.ts";
import { type OldTaskHost, rejectObstacles } from "../cluster/rolling/upgrade-obstacles.ts";
import { nodeDirectory } from "../data-root/cluster-file.ts";
import { busyOldHosts } from "../data-root/old-task-hosts.ts";
import type { BringUp } from "./bring-up.ts";
import { awaitExitingAgent } from "./exiting-agent.ts";
import { otherBuilds } from "./other-builds.ts";
import { withLocalClient } from "./roll-locally.ts";

type Local = Pick<BringUp, "root" | "cluster">;

/** Outlasts an election, without a long wait for a cluster that has no quorum. */
const TIMEOUT_MILLIS = 20_000;

/**
 * Call it before this build starts or replaces an agent. That is an upgrade of a running cluster if
 * an agent of another build runs.
 */
export async function checkUpgrade(
  options: Local & Pick<BringUp, "steps">,
  isForced: boolean,
): Promise<void> {
  const { root, steps } = options;
  for (const { id } of otherBuilds(options)) await awaitExitingAgent(root, id, steps);
  if (otherBuilds(options).length === 0) return;
  await withLocalClient({ ...options, timeoutMillis: TIMEOUT_MILLIS }, async (client) => {
    const { featureLevel } = orFail(await client.getStatus());
    rejectOldCluster(featureLevel);
    await rejectObstacles({
      client,
      featureLevel,
      supportedLevel: FEATURE_LEVEL,
      oldTaskHosts: await oldLocalHosts(options),
      isForced,
      warn: (line) => steps.warn(line),
    });
  });
}

export async function oldLocalHosts({ root, cluster }: Local): Promise<readonly OldTaskHost[]> {
  const found = cluster.nodes.map(async ({ id: nodeId }) =>
    (await busyOldHosts(nodeDirectory(root, nodeId))).map(({ directory }) => ({
      nodeId,
      directory,
    })),
  );
  return (await Promise.all(found)).flat();
}
