import { existsSync } from "node:fs";
import { type NlError, nlError } from "../../engine/model/error-code.ts";
import { NlFailure, nlFailure } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { type LocalCluster, type LocalNode, nodeDirectory } from "../data-root/cluster-file.ts";
import { agentPid, logBytes, startAgent } from "../data-root/node-process.ts";
import { PORT_STEP, reserveFreePorts, reservePorts } from "../data-root/ports.ts";
import type { Steps } from "../print/steps.ts";
import { bootVariables, readBootFile } from "./at-boot/boot-file.ts";
import { startUnits } from "./at-boot/managed-nodes.ts";
import { NodeUnits } from "./at-boot/node-units.ts";
import { movedFlags } from "./move-cluster.ts";
import { ownerFlag } from "./owner-flag.ts";
import { isSetting, savedSettings, settingsOfNode } from "./saved-settings.ts";
import { isNodeVariable, mergeVariables, savedVariables } from "./saved-variables.ts";
import type { SettingsChange } from "./settings-change.ts";

export type Starting = {
  readonly root: string;
  readonly cluster: LocalCluster;
  readonly isNew: boolean;
  /** Start only this node, and fail if it cannot start. */
  readonly only?: string;
  readonly steps: Steps;
  /** Set by `nl up`. */
  readonly change?: SettingsChange;
};

export type StartedNode = {
  readonly node: LocalNode;
  /** The size of its log before this start. */
  readonly logFrom: number;
};

/** Starts the stopped nodes. Nodes that must not restart are reported and skipped. */
export async function startMissing(options: Starting): Promise<readonly StartedNode[]> {
  const { root, cluster, only, steps } = options;
  const wanted = cluster.nodes.filter(({ id }) => only === undefined || id === only);
  const missing = wanted.filter(({ id }) => agentPid(root, id) === null);
  if (missing.length === 0) return [];
  const startable: LocalNode[] = [];
  for (const node of missing) {
    const rejection = await rejectionOf(options, node.id);
    if (rejection === null) startable.push(node);
    else if (only !== undefined) throw new NlFailure(rejection);
    else steps.reportFailure(`${rejection.message}; ${asTyped(rejection.hint, process.env)}`);
  }
  await checkPorts(startable, startable.length === cluster.nodes.length);
  return start(options, startable);
}

function start(options: Starting, nodes: readonly LocalNode[]): readonly StartedNode[] {
  const { root, steps } = options;
  const started = nodes.map((node) => ({ node, logFrom: logBytes(root, node.id) }));
  const names = nodes.map(({ id }) => id);
  const managed = startUnits(new NodeUnits(root, process.env), names, steps);
  const pids = nodes.map(
    (node) => managed.get(node.id) ?? startAgent(root, node.id, agentOptions(options, node)),
  );
  const label = pids.length === 1 ? "pid" : "pids";
  if (pids.length > 0) steps.line(`  ✓ started ${names.join(" ")}  (${label} ${pids.join(" ")})`);
  return started;
}

/** The flags and variables of a node's agent. */
export function agentOptions(
  { root, cluster, change }: Pick<Starting, "root" | "cluster" | "change">,
  node: LocalNode,
  shell: World["env"] = process.env,
): { readonly flags: readonly string[]; readonly settings: World["env"] } {
  const { driver, allow = [] } = cluster;
  // A hand-edited file may have a single string instead of a list.
  const allowed = allow.length === 0 ? [] : ["--allow", String(allow)];
  const chosen = driver === undefined ? [] : ["--driver", driver];
  const position = cluster.nodes.findIndex(({ id }) => id === node.id);
  // After a failed change, the shell still has the values that failed.
  const names = Object.keys(shell).filter((name) => isSetting(name) || isNodeVariable(name));
  const unset = Object.fromEntries(names.map((name) => [name, undefined]));
  const given = change?.isReverted ? {} : shell;
  const settings = settingsOfNode(savedSettings(given, cluster.settings), position);
  const variables = mergeVariables(given, savedVariables(root, cluster));
  const atBoot = bootVariables(readBootFile(root)?.env ?? {});
  return {
    flags: [...chosen, ...allowed, ...ownerFlag(root, cluster), ...movedFlags(root, cluster, node)],
    settings: { ...(change?.isReverted && unset), ...atBoot, ...variables, ...settings },
  };
}

/** Members identify each other by port, so ports can only be changed for all nodes together. */
async function checkPorts(nodes: readonly LocalNode[], isWhole: boolean): Promise<void> {
  for (const { rpcPort } of nodes) {
    const obstacle = await reservePorts(rpcPort, 1);
    if (obstacle === null) continue;
    const free = isWhole ? await reserveFreePorts(rpcPort + PORT_STEP, nodes.length) : null;
    const end = "stop that process, then run nl up again";
    throw nlFailure(
      "refused",
      `port ${rpcPort} is used by ${obstacle.holder}, but a node of this cluster needs it`,
      free === null ? end : `${end}; or move the cluster: nl up --port-base ${free}`,
    );
  }
}

/** Why this node must not be started from its directory, or null. */
export async function rejectionOf(
  { root, cluster, isNew }: Omit<Starting, "steps">,
  id: string,
): Promise<NlError | null> {
  const directory = nodeDirectory(root, id);
  if (!existsSync(directory)) {
    return nlError(
      "refused",
      `${id} cannot start: its data directory was deleted. A node that lost its log cannot ` +
        "rejoin under the same name (it could vote twice)",
      `the other nodes continue without it; remove it with nl cluster leave ${id} and add a ` +
        "new node with nl cluster join, or start over with nl up --fresh",
    );
  }
  if (isNew) return null;
  const { directoryOwner } = await import("../../engine/node/open-node.ts");
  const owner = directoryOwner(directory);
  // The agent reports an unreadable directory, because it knows which repair is safe.
  if (!owner.ok) return null;
  const { clusterId, nodeId } = owner.value;
  if (clusterId === cluster.clusterId && nodeId === id) return null;
  return nlError(
    "refused",
    `${id} was not started: ${directory} belongs to ${nodeId} of cluster ${clusterId}`,
    "the directory was not changed; move it back to its original location",
  );
}
