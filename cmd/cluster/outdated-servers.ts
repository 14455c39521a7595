import type { Client, Node } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { groupByMachine } from "../../engine/model/node/group-by-machine.ts";
import type { NodeConfig } from "../../engine/model/node/node-config.ts";
import { hostNameOf } from "../../engine/model/node/node-labels.ts";
import {
  differingSettings,
  digestOf,
  hasOwnFlag,
  isManagedByUp,
  settingsLabels,
} from "../../engine/model/node/server-settings.ts";
import {
  isCopied,
  isMailSetting,
  SHARED_SETTINGS,
  sharedName,
} from "../../engine/model/node/shared-settings.ts";
import { envVariableName, SETTINGS, settingValue } from "../agent/settings/settings.ts";
import { programName, shellWord } from "../cli/program-name.ts";
import type { CommandContext } from "../cli/world.ts";
import { localNodeIds } from "../up/restart-hint.ts";
import type { NodeFlags } from "./add/messages.ts";

type Change = {
  /** Identifies the server that has the new values. */
  readonly isSource: (server: Node) => boolean;
  /** Whether its labels show them yet. */
  readonly isPublished?: (source: Node) => boolean;
  /** The settings that the command has changed, if it knows them. */
  readonly names?: readonly string[];
  /** The flags of `nl cluster add`, if those have changed them. */
  readonly flags?: NodeFlags;
};

type Outdated = { readonly node: Node; readonly names: readonly string[] };
type Host = { readonly nodeId: string; readonly destination: string; readonly directory: string };
type Reader = Pick<Client, "listNodes" | "listNodeHosts">;

/** A server publishes changed settings within about two seconds. */
const PUBLISH_MILLIS = 3_000;
const POLL_MILLIS = 200;
const DEFAULT_DIRECTORY = "/.local/share/nl/node";
const CONNECTION_FLAGS = ["addr", "context", "data", "ca-cert", "cert", "key"];

/** This process knows neither the digest of the password nor the files of a node. */
export function changeOfUp(config: NodeConfig): Change {
  const wanted = { id: "", roles: [], labels: settingsLabels(config) };
  const isUnknown = (name: string): boolean =>
    SETTINGS[name]?.valueHint === "FILE" && !digestOf(wanted, name);
  return {
    isSource: (server) => isManagedByUp(server) && server.liveness === "alive",
    isPublished: (source) => differingSettings(wanted, source).every(isUnknown),
  };
}

/** Returns the servers, or none if they cannot be listed. */
export async function awaitPublished(
  client: Pick<Client, "listNodes">,
  isDone: (servers: readonly Node[]) => boolean,
): Promise<readonly Node[]> {
  const giveUpAt = performance.now() + PUBLISH_MILLIS;
  for (;;) {
    const listed = await client.listNodes({ stale: true });
    const servers = listed.ok
      ? listed.value.nodes.filter((one) => one.roles.includes("server"))
      : [];
    if (isDone(servers) || performance.now() > giveUpAt) return servers;
    await Bun.sleep(POLL_MILLIS);
  }
}

/** Names the servers that a change has not reached, and how to update them. Returns the settings. */
export async function reportOutdatedServers(
  client: Reader,
  change: Change,
  context: CommandContext,
): Promise<readonly string[]> {
  const { isSource, isPublished = () => true } = change;
  const isAlone = (all: readonly Node[]): boolean => groupByMachine(all).length < 2;
  const servers = await awaitPublished(
    client,
    (all) => isAlone(all) || all.filter(isSource).every(isPublished),
  );
  const source = servers.find(isSource);
  if (source === undefined || isAlone(servers)) return [];
  const changed = change.names?.map(sharedName) ?? Object.keys(SHARED_SETTINGS);
  const outdated = servers.flatMap((node) => {
    const names = differingSettings(source, node).filter((name) => changed.includes(name));
    return names.length === 0 || isSource(node) || (isManagedByUp(source) && isManagedByUp(node))
      ? []
      : { node, names };
  });
  if (outdated.length === 0) return [];
  const listed = await client.listNodeHosts();
  const hosts = listed.ok ? listed.value.hosts : [];
  const lines = change.flags
    ? repeatChange(outdated, { hosts, flags: change.flags }, context)
    : copyChange(outdated, isManagedByUp(source) ? hosts : [], context);
  for (const line of lines) context.world.err(`${cleanLine(line)}\n`);
  return namesOf(outdated);
}

/** A flag with an empty value lets the copy replace the server's own. */
function copyChange(
  outdated: readonly Outdated[],
  hosts: readonly Host[],
  context: CommandContext,
): readonly string[] {
  const canCopy = (one: Outdated, name: string): boolean => isCopied(name) && hasHost(one, hosts);
  const copied = narrow(outdated, canCopy);
  const overriding = copied.flatMap(({ node, names }) =>
    Object.keys(SHARED_SETTINGS).filter(
      (name) =>
        hasOwnFlag(node, name) &&
        (names.includes(name) || (isMailSetting(name) && names.some(isMailSetting))),
    ),
  );
  const flags = Object.fromEntries(overriding.map((name) => [name, ""]));
  return [
    ...advice(copied, addCommands(copied, { hosts, flags }, context)),
    ...advice(
      narrow(outdated, (one, name) => !canCopy(one, name)),
      [],
    ),
  ];
}

function repeatChange(
  outdated: readonly Outdated[],
  { hosts, flags: given }: { readonly hosts: readonly Host[]; readonly flags: NodeFlags },
  context: CommandContext,
): readonly string[] {
  const { args, world } = context;
  const flags = Object.fromEntries(
    Object.entries(given).filter(
      ([name]) => sharedName(name) in SHARED_SETTINGS || SETTINGS[name]?.field === "objectStore",
    ),
  );
  const ofUp = outdated.filter(({ node }) => isManagedByUp(node));
  const added = outdated.filter((one) => hasHost(one, hosts));
  const variables = Object.entries(flags).map(
    ([name, value]) => `${envVariableName(name)}=${shellWord(String(value))}`,
  );
  const up = [...variables, programName(world.env), "up", ...typedFlags(["data"], context)].join(
    " ",
  );
  const adds = addCommands(added, { hosts, flags }, context);
  const isHere = ofUp.some(({ node }) => localNodeIds(args, world).includes(node.id));
  return [
    ...(isHere
      ? advice([...ofUp, ...added], [...adds, up])
      : [...advice(added, adds), ...advice(ofUp, [up], " on that machine")]),
    ...advice(
      outdated.filter((one) => !ofUp.includes(one) && !added.includes(one)),
      [],
    ),
  ];
}

/** One for each directory, because the command would add a second node to a host with another. */
function addCommands(
  outdated: readonly Outdated[],
  { hosts, flags }: { readonly hosts: readonly Host[]; readonly flags: NodeFlags },
  context: CommandContext,
): readonly string[] {
  const wanted = hosts.filter(({ nodeId }) => outdated.some(({ node }) => node.id === nodeId));
  const byDirectory = Map.groupBy(wanted, ({ directory }) =>
    directory.endsWith(DEFAULT_DIRECTORY) ? "" : directory,
  );
  return [...byDirectory].map(([dir, group]) =>
    [
      `${programName(context.world.env)} cluster add --server`,
      ...typedFlags(CONNECTION_FLAGS, context),
      ...flagWords({ ...flags, ...(dir !== "" && { dir }) }),
      ...group.map(({ destination }) => shellWord(destination)),
    ].join(" "),
  );
}

function advice(
  outdated: readonly Outdated[],
  commands: readonly string[],
  where = "",
): readonly string[] {
  if (outdated.length === 0) return [];
  const servers = outdated.map(({ node }) => `${node.id} on ${hostNameOf(node)}`).join(", ");
  const verb = outdated.length === 1 ? "has" : "have";
  const problem = `! ${servers} still ${verb} another value of ${namesOf(outdated).join(", ")}`;
  if (commands.length === 0) return [`${problem}; set the new one there too`];
  return [`${problem}; to change it, run${where}:`, `  ${commands.join(" && ")}`];
}

const narrow = (
  outdated: readonly Outdated[],
  keeps: (one: Outdated, name: string) => boolean,
): readonly Outdated[] =>
  outdated
    .map((one) => ({ ...one, names: one.names.filter((name) => keeps(one, name)) }))
    .filter(({ names }) => names.length > 0);

const hasHost = ({ node }: Outdated, hosts: readonly Host[]): boolean =>
  hosts.some(({ nodeId }) => nodeId === node.id);

const namesOf = (outdated: readonly Outdated[]): readonly string[] => [
  ...new Set(outdated.flatMap(({ names }) => names)),
];

const typedFlags = (names: readonly string[], { args }: CommandContext): readonly string[] =>
  names.flatMap((name) => {
    const value = settingValue(args, name);
    return typeof value === "string" ? flagWords({ [name]: value }) : [];
  });

const flagWords = (flags: NodeFlags): readonly string[] =>
  Object.entries(flags).flatMap(([name, values]) =>
    [values]
      .flat()
      .map((value) => (value === "" ? `--${name}=` : `--${name} ${shellWord(String(value))}`)),
  );
