import { existsSync } from "node:fs";
import { nlError } from "../../engine/model/error-code.ts";
import { ownerFlag } from "../agent/settings/owner-flag.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import type { Steps } from "../print/steps.ts";
import { type LocalCluster, type LocalNode, nodeDirectory } from "./cluster-file.ts";
import { movedFlags } from "./move-cluster.ts";
import { agentPid, logBytes, startAgent } from "./processes/node-process.ts";
import { claimFreeRow, claimRow, PORT_STEP } from "./processes/ports.ts";
import { savedSettings, settingsOfNode } from "./saved-settings.ts";

export type Starting = {
  readonly root: string;
  readonly cluster: LocalCluster;
  readonly isNew: boolean;
  /** Start just this one, or refuse. */
  readonly only?: string;
  readonly steps: Steps;
};

export type StartedNode = {
  readonly node: LocalNode;
  /** The length its log had before: what it says from here on is about this start. */
  readonly logFrom: number;
};

/** Starts the nodes that do not run. Those that may not come back are named and left out. */
export async function startMissing(options: Starting): Promise<readonly StartedNode[]> {
  const { root, cluster, only, steps } = options;
  const wanted = cluster.nodes.filter(({ id }) => only === undefined || id === only);
  const missing = wanted.filter(({ id }) => agentPid(root, id) === null);
  if (missing.length === 0) {
    steps.line(`  ✓ ${cluster.nodes.length} of ${cluster.nodes.length} nodes are already up`);
    return [];
  }
  const startable: LocalNode[] = [];
  for (const node of missing) {
    const rejection = await rejectionOf(options, node.id);
    if (rejection === null) startable.push(node);
    else if (only !== undefined) throw new NlFailure(rejection);
    else steps.warn(`${rejection.message}; ${asTyped(rejection.hint, process.env)}`);
  }
  await checkPorts(startable, startable.length === cluster.nodes.length);
  return start(options, startable);
}

function start(
  { root, cluster, steps }: Starting,
  nodes: readonly LocalNode[],
): readonly StartedNode[] {
  const started = nodes.map((node) => ({ node, logFrom: logBytes(root, node.id) }));
  const { driver, allow = [] } = cluster;
  const settings = savedSettings(process.env, cluster.settings);
  // Who edits the file may have written one word without a list.
  const allowed = allow.length === 0 ? [] : ["--allow", String(allow)];
  const chosen = driver === undefined ? [] : ["--driver", driver];
  const flags = [...chosen, ...allowed, ...ownerFlag(root, cluster)];
  const pids = nodes.map((node) =>
    startAgent(root, node.id, {
      flags: [...flags, ...movedFlags(root, cluster, node)],
      settings: settingsOfNode(settings, cluster.nodes.indexOf(node)),
    }),
  );
  const names = nodes.map(({ id }) => id);
  const label = pids.length === 1 ? "pid" : "pids";
  if (pids.length > 0) steps.line(`  ✓ started ${names.join(" ")}  (${label} ${pids.join(" ")})`);
  return started;
}

/** Members know each other by their ports: only all of them together can move. */
async function checkPorts(nodes: readonly LocalNode[], isWhole: boolean): Promise<void> {
  for (const { rpcPort } of nodes) {
    const obstacle = await claimRow(rpcPort, 1);
    if (obstacle === null) continue;
    const free = isWhole ? await claimFreeRow(rpcPort + PORT_STEP, nodes.length) : null;
    const end = "end what holds it, then run nl up again";
    throw new NlFailure(
      nlError(
        "refused",
        `port ${rpcPort} is used by ${obstacle.holder}, and this cluster's nodes know each other by it`,
        free === null ? end : `${end}; or move the cluster: nl up --port-base ${free}`,
      ),
    );
  }
}

/** Null: this node may be started from what its directory holds. */
async function rejectionOf({ root, cluster, isNew }: Starting, id: string) {
  const directory = nodeDirectory(root, id);
  if (!existsSync(directory)) {
    return nlError(
      "refused",
      `${id} is gone: its data directory was deleted. A node without its log may not come back as itself (it could vote twice)`,
      `the others go on without it; remove it: nl cluster leave ${id}, and let a new one join: nl cluster join; or begin anew: nl up --fresh`,
    );
  }
  if (isNew) return null;
  const { ownerOf } = await import("../../engine/node/open-node.ts");
  const owner = ownerOf(directory);
  // What cannot be read is the agent's to explain: it knows what is safe.
  if (!owner.ok) return null;
  const { clusterId, nodeId } = owner.value;
  if (clusterId === cluster.clusterId && nodeId === id) return null;
  return nlError(
    "refused",
    `${id} is not started: ${directory} is the directory of ${nodeId} in cluster ${clusterId}`,
    "nothing in it was changed: move it back to where it belongs",
  );
}
