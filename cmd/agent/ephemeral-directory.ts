import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeId } from "../../engine/model/ids.ts";
import { createCluster } from "../../engine/node/create-cluster.ts";
import { orFail } from "../cli/nl-failure.ts";
import { shellWord } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { advertisedAddresses } from "../data-root/cluster-file.ts";
import { findFreePorts } from "../data-root/ports.ts";
import { DEFAULT_PORT } from "../up/create-cluster.ts";
import { stopCluster } from "../up/stop-cluster.ts";

/**
 * A single-node cluster whose log and state are in memory. Clients still need certificates and an
 * address; these are in a temporary directory that is removed with the node and its tasks.
 */
export async function ephemeralDirectory(
  world: World,
): Promise<{ readonly nodeDirectory: string; remove(): Promise<void> }> {
  const root = join(await mkdtemp(join(tmpdir(), "nl-ephemeral-")), "dev");
  const port = (await findFreePorts(DEFAULT_PORT, 1, 1)) ?? DEFAULT_PORT;
  const node = { id: "n1", rpcPort: port, httpPort: port + 10 };
  orFail(
    await createCluster({
      directory: root,
      name: "ephemeral",
      nodes: [{ id: node.id as NodeId, ...advertisedAddresses({}, node) }],
      user: "admin",
      files: (clusterId) => ({
        "cluster.json": JSON.stringify({ format: 1, name: "ephemeral", clusterId, nodes: [node] }),
      }),
    }),
  );
  world.err(
    "all state is in memory and is lost when this process exits. Connect with: --data " +
      `${shellWord(root)}\n`,
  );
  return {
    nodeDirectory: join(root, node.id),
    async remove() {
      // Task hosts normally outlive their agent, but here all task records are lost with the agent.
      await stopCluster(root, {
        graceMillis: 0,
        except: new Set([process.pid]),
        report: world.err,
      });
      await rm(join(root, ".."), { recursive: true, force: true });
    },
  };
}
