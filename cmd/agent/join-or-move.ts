import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { unlessMissing } from "../../engine/lib/files/missing-file.ts";
import type { NodeConfig } from "../../engine/model/node/node-config.ts";
import { bunClock, bunRandom } from "../../engine/node/bun-platform.ts";
import type { JoinPlan } from "../../engine/node/join-node.ts";
import { isWorkerOnly } from "../../engine/node/known-servers.ts";
import { readNodeAddresses } from "../../engine/node/node-addresses.ts";
import {
  certificateDirectory,
  loadNodeIdentity,
} from "../../engine/security/certificates/certificate-files.ts";
import { caFingerprint, parseJoinToken } from "../../engine/security/tokens/join-token.ts";
import { inGroup, isAnyGiven, switchFlag, type Values, valueFlag } from "../cli/args.ts";
import { parseAddresses } from "../cli/input/address-flag.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { VERSION } from "../cli/version.ts";
import type { World } from "../cli/world.ts";
import { ownAddresses } from "./join-defaults.ts";
import { requireUsableAddress } from "./own-address.ts";
import { LISTEN_ARGS, listenAddresses } from "./settings/listen-addresses.ts";
import { readSetting } from "./settings/read-node-config.ts";
import type { SettingValues } from "./settings/settings.ts";

type JoinArgs = SettingValues & Values<typeof JOIN_ARGS>;

export const JOIN_ARGS = {
  join: inGroup(
    "common",
    valueFlag(
      "TOKEN",
      "Join a cluster with a token from nl cluster join; --addr lists the web addresses of members",
    ),
    4,
  ),
  name: inGroup(
    "common",
    valueFlag("NODE", "Node name to join with (default: assigned by the cluster)"),
    3,
  ),
  learner: inGroup("raft", switchFlag("Join as a non-voting learner (see nl cluster promote)"), 1),
  ...LISTEN_ARGS,
} as const;

const DEPARTURE_FLAGS = ["idle-exit", "lifetime"] as const;

/**
 * Joins a cluster as a new node in `directory`, or changes the address of the node already there.
 * An existing node, as after a restart, needs the token only if its address changes before any
 * member has reached it.
 */
export async function joinOrMove(directory: string, args: JoinArgs, world: World): Promise<void> {
  const token = args.join;
  const isThere = existsSync(directory) && readdirSync(directory).length > 0;
  if (token === undefined || isThere) {
    if (token !== undefined) await requireSameCluster(directory, token);
    await move(directory, args);
    return;
  }
  const { joinNode } = await import("../../engine/node/join-node.ts");
  const plan = await planJoin(directory, token, args);
  // A worker node also runs without a port.
  if (!plan.isWorker) await requireUsableAddress(plan.addresses.rpcAddress, bindingOf(args));
  const { clusterName, nodeId } = orFail(await joinNode(plan));
  writeFileSync(join(directory, JOINED_BY), `${parseJoinToken(token)?.id}\n`, { mode: 0o600 });
  const { rpcAddress } = plan.addresses;
  world.err(`joined cluster "${clusterName}" as ${nodeId}, at ${rpcAddress}, in ${directory}\n`);
}

/**
 * Restarts the agent without the secret of a join token that it has used. The token may have uses
 * left, and every user of the machine can read the process list.
 */
export function hideJoinSecret(args: JoinArgs, world: World): void {
  const secret = parseJoinToken(args.join ?? "")?.secret ?? "";
  // Still a well-formed token, whose id and fingerprint the restarted agent compares.
  const zeros = "0".repeat(secret.length);
  // A restart would forget a signal that has already arrived.
  if (secret === zeros || world.interrupted.aborted) return;
  world.restart(world.env, (word) => word.replace(secret, zeros));
}

function bindingOf(args: JoinArgs): Pick<NodeConfig, "bindHost"> {
  return { bindHost: readSetting(args, "bindHost") };
}

async function planJoin(directory: string, token: string, args: JoinArgs): Promise<JoinPlan> {
  const members = parseAddresses(args.addr ?? "127.0.0.1:7181");
  const addresses = listenAddresses(args) ?? (await ownAddresses(members));
  return {
    directory,
    token,
    members,
    addresses,
    version: VERSION,
    random: bunRandom(),
    name: args.name ?? "",
    learner: args.learner === true,
    isWorker: readSetting(args, "roles") === "worker",
    requiresTemporary: isAnyGiven(args, DEPARTURE_FLAGS),
  };
}

/** Prevents starting a node of an old cluster where a new node was meant to join. */
async function requireSameCluster(directory: string, text: string): Promise<void> {
  const { directoryOwner } = await import("../../engine/node/open-node.ts");
  const token = parseJoinToken(text);
  const owner = directoryOwner(directory);
  const tls = await loadNodeIdentity(certificateDirectory(directory), bunClock().now());
  // Unreadable files are reported when the node is opened.
  if (token === null || !owner.ok || !tls.ok) return;
  if (token.caFingerprint === caFingerprint(tls.value.caPem)) return;
  // The CA may have been rotated since the join, while the command line still has the old token.
  const joinedBy = unlessMissing(() => readFileSync(join(directory, JOINED_BY), "utf8"));
  if (joinedBy?.trim() === token.id) return;
  const { clusterId, nodeId } = owner.value;
  throw nlFailure(
    "refused",
    `${directory} contains node ${nodeId} of cluster ${clusterId}, but the token is for ` +
      "another cluster",
    "nothing was changed; to join, use an empty directory; to start that node, omit --join",
  );
}

/** File with the id of the token that this node joined with. The id alone grants no access. */
const JOINED_BY = "joined-by";

async function move(directory: string, args: JoinArgs): Promise<void> {
  const addresses = listenAddresses(args);
  if (addresses === null) return;
  // A running node would keep its address and change it unexpectedly at its next start.
  const { requireStopped } = await import("../cluster/stopped-node.ts");
  requireStopped(directory);
  const saved = readNodeAddresses(directory);
  const isNew = !saved.ok || saved.value.rpcAddress !== addresses.rpcAddress;
  if (isNew && !isWorkerOnly(directory)) {
    await requireUsableAddress(addresses.rpcAddress, bindingOf(args));
  }
  const token = args.join;
  const plan = token === undefined ? null : await planJoin(directory, token, args);
  const { moveNode } = await import("../../engine/node/join-node.ts");
  orFail(await moveNode(directory, addresses, plan));
}
