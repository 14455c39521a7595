import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeId } from "../../engine/model/ids.ts";
import { bunClock, bunRandom } from "../../engine/node/bun-platform.ts";
import { createCluster } from "../../engine/node/create-cluster.ts";
import { orFail } from "../cli/nl-failure.ts";
import { shellWord } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { DEFAULT_PORT } from "../dev-cluster/create-cluster.ts";
import { findFreeRow } from "../dev-cluster/processes/ports.ts";
import { stopCluster } from "../dev-cluster/stop-cluster.ts";

/**
 * A cluster of one node whose log and state stay in memory. Clients still need certificates and an
 * address: they stand in a temporary directory that is removed with the node and its tasks.
 */
export async function ephemeralDirectory(
  world: World,
): Promise<{ readonly nodeDirectory: string; remove(): Promise<void> }> {
  const root = join(await mkdtemp(join(tmpdir(), "nl-ephemeral-")), "dev");
  const port = (await findFreeRow(DEFAULT_PORT, 1, 1)) ?? DEFAULT_PORT;
  const node = { id: "n1", rpcPort: port, httpPort: port + 10 };
  orFail(
    await createCluster({
      directory: root,
      name: "ephemeral",
      nodes: [
        {
          id: node.id as NodeId,
          rpcAddress: `127.0.0.1:${node.rpcPort}`,
          httpAddress: `127.0.0.1:${node.httpPort}`,
        },
      ],
      user: "admin",
      platform: { clock: bunClock(), random: bunRandom() },
      files: (clusterId) => ({
        "cluster.json": JSON.stringify({ format: 1, name: "ephemeral", clusterId, nodes: [node] }),
      }),
    }),
  );
  world.err(
    `everything is in memory and ends with this process. Use it with: --data ${shellWord(root)}\n`,
  );
  return {
    nodeDirectory: join(root, node.id),
    async remove() {
      // A task host outlives its agent, which here takes the record of every task with it.
      await stopCluster(root, { graceMillis: 0, except: new Set([process.pid]) });
      await rm(join(root, ".."), { recursive: true, force: true });
    },
  };
}
