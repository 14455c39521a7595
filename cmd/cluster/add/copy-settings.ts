import type { Client, Member, Node } from "../../../engine/client/client.ts";
import {
  hasPublished,
  inheritableCount,
  isManagedByUp,
  longestKeepMillis,
  settingDifferences,
} from "../../../engine/model/node/server-settings.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import { awaitPublished } from "../outdated-servers.ts";
import type { HostProgress } from "./host-progress.ts";
import type { SshSession } from "./ssh-session.ts";

type Heir = { readonly host: string; readonly nodeId: string; readonly session: SshSession };

type Copying = {
  readonly client: Client;
  readonly progress: HostProgress;
  /** The nodes that this command adds. None of them is a source. */
  readonly claimed: ReadonlySet<string>;
};

/** Has a server fetch the settings of another. Returns whether its files have changed. */
export async function copySettings(
  { host, nodeId, session }: Heir,
  { client, progress, claimed: added }: Copying,
): Promise<boolean> {
  const { members } = orFail(await client.listMembers());
  const candidates = members.filter((one) => one.active && !added.has(one.nodeId));
  const { nodes } = orFail(await client.listNodes());
  const source = chooseSource(candidates, nodes);
  if (source === undefined) throw nlFailure("no_leader", "no server responds", "see: nl status");
  const isSource = source.nodeId === nodeId;
  const isFromUp = nodes.some((node) => node.id === source.nodeId && isManagedByUp(node));
  await session.send("inherit", { address: isSource ? null : source.rpcAddress, isFromUp });
  const { copied, warnings, isChanged } = await session.receiveInTime("inherited");
  if (!isSource && (isChanged || copied.length > 0)) {
    progress.done(host, `copied from ${source.nodeId}: ${copied.join(", ") || "the defaults"}`);
  }
  for (const warning of warnings) progress.warn(host, warning);
  return isChanged;
}

/** Keeps the summary from warning of a difference that this command has just removed. */
export async function awaitEqualSettings(client: Pick<Client, "listNodes">): Promise<void> {
  await awaitPublished(client, (nodes) => settingDifferences(nodes).length === 0);
}

/**
 * The user changes the settings with `nl up`, so its nodes have the newest ones. Otherwise the
 * outcome of an election must not shorten the retention, or remove a setting.
 */
export function chooseSource<Server extends Pick<Member, "nodeId" | "role">>(
  servers: readonly Server[],
  nodes: readonly Pick<Node, "id" | "roles" | "labels">[],
): Server | undefined {
  const recordOf = ({ nodeId }: Server) => nodes.filter(({ id }) => id === nodeId);
  const keep = (server: Server): number => longestKeepMillis(recordOf(server));
  const count = (server: Server): number => recordOf(server).map(inheritableCount)[0] ?? 0;
  const leader = servers.filter(({ role }) => role === "leader");
  const known = servers.filter((server) => recordOf(server).some(hasPublished));
  return (
    servers.find((server) => recordOf(server).some(isManagedByUp)) ??
    [...leader, ...known].sort((a, b) => keep(b) - keep(a) || count(b) - count(a))[0]
  );
}
