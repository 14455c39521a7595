import { orNull } from "../../engine/lib/result.ts";
import { ownUser } from "../agent/settings/account-flags.ts";
import { programName, shellWord } from "../cli/program-name.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { givenAddresses } from "../connection/connect.ts";
import { hasContextAddresses } from "../connection/contexts.ts";
import {
  advertisedAddresses,
  LOOPBACK_HOST,
  type LocalCluster,
  localRpcAddress,
} from "../data-root/cluster-file.ts";
import { forPeople } from "../data-root/data-root.ts";
import { wrapLine } from "../print/wrap-line.ts";
import type { Up } from "./bring-up.ts";

/** Of every line that `nl up` prints. */
export const COLUMNS_MAX = 100;

/** A longer command has its explanation on the next line. */
const COMMAND_COLUMNS_MAX = 50;
const VALUE_INDENT = " ".repeat("  rpc    ".length);

type Printing = {
  readonly root: string;
  /** The directory was given as a flag, so the suggested commands need it too. */
  readonly isNamed: boolean;
  readonly isNew: boolean;
  /** The cluster as the command found it, if a node was running. What it had is not repeated. */
  readonly running: LocalCluster | null;
  readonly cluster: LocalCluster;
  readonly up: Up;
  readonly world: World;
};

/** Prints the endpoints and suggested commands on stderr; stdout is for a job's output. */
export function printEndpoints(printing: Printing): void {
  const { cluster, running, isNew, up, world } = printing;
  const without = up.missing.length === 0 ? "" : `, without ${up.missing.join(", ")}`;
  const known = running === null ? [] : sections(running, printing);
  const text = [
    `${running === null ? "\n" : ""}Cluster is up${without}.`,
    ...sections(cluster, printing).filter((section) => !known.includes(section)),
    isNew ? `\n\nTry\n${tries(printing).join("\n")}\n` : "\n",
  ].join("");
  world.err(text.replace(/.+/g, (line) => wrapLine(line, COLUMNS_MAX, VALUE_INDENT)));
}

function sections(cluster: LocalCluster, { root, up, world }: Printing): readonly string[] {
  const { nodes } = cluster;
  const ids = nodes.length === 1 ? nodes[0]?.id : `{${nodes.map(({ id }) => id).join(",")}}`;
  const addresses = nodes.map((node) => advertisedAddresses(cluster, node).rpcAddress);
  return [
    `\n  rpc    ${addresses.join(" ")}${webLine(up)}`,
    `\n  logs   ${forPeople(root, world.env)}/${ids}/nl.log`,
    settingsLine(cluster, world),
    hereLine(cluster),
    exposure(cluster),
  ];
}

/** `nl up` selects nothing, because the user's scripts may rely on the current context. */
export function warnOfOtherCluster(cluster: LocalCluster, { args, world }: CommandContext): void {
  const given = orNull(() => givenAddresses(args, world)) ?? [];
  const own = cluster.nodes.flatMap((node) => [
    localRpcAddress(node),
    advertisedAddresses(cluster, node).rpcAddress,
  ]);
  const isContext = hasContextAddresses(args);
  if (given.some((address) => own.includes(address)) || !(isContext || world.env["NL_ADDR"]))
    return;
  const steps = [
    ...["NL_CONTEXT", "NL_ADDR"].filter((name) => world.env[name]).map((name) => `unset ${name}`),
    ...(isContext ? [`${programName(world.env)} context use -`] : []),
  ];
  const source = isContext ? "your context" : "NL_ADDR";
  world.err(
    `\n! your commands still go to the cluster of ${source}, at ${given[0] ?? "an invalid address"}\n`,
  );
  world.err(`  to use this one: ${steps.join("; ")}\n`);
}

const webLine = ({ webAddress }: Up): string =>
  webAddress === "" ? "" : `\n  web    ${webAddress}`;

const isOpen = ({ host = LOOPBACK_HOST }: LocalCluster): boolean => host !== LOOPBACK_HOST;

function exposure(cluster: LocalCluster): string {
  if (!isOpen(cluster)) return "";
  const { host, nodes } = cluster;
  return `

Open to other machines at ${host}
  gRPC   ${nodes.map(({ rpcPort }) => rpcPort).join(" ")}: needs a certificate of this cluster
  HTTPS  ${nodes.map(({ httpPort }) => httpPort).join(" ")}: dashboard, REST API and joining; needs a login or a token
  The plain HTTP port stays on loopback. Your rights as owner apply only to this machine's nodes.`;
}

/** With these settings, the owner may have another account or none. */
const hereLine = ({ settings = {} }: LocalCluster): string =>
  "NL_ACCOUNT" in settings || "NL_PROFILE" in settings
    ? ""
    : `\n  --here runs your jobs as ${ownUser().name}, in your directory and without a sandbox`;

/** Prints only names, because values may be long. */
function settingsLine({ settings = {} }: LocalCluster, { env }: World): string {
  const names = Object.keys(settings);
  if (names.length === 0) return "";
  const unset = `${names[0]}= ${programName(env)} up`;
  const [set, how] = [`  set    ${names.join(" ")},`, `on this machine (to unset: ${unset})`];
  return `\n${set}${set.length + how.length < COLUMNS_MAX ? " " : `\n${VALUE_INDENT}`}${how}`;
}

function tries({ root, isNamed, cluster, up, world }: Printing): readonly string[] {
  const nl = programName(world.env);
  const rows: [string, string][] = [
    [`${nl} run -- echo hello`, "run a job"],
    [`${nl} top`, "watch it live"],
  ];
  if (isNamed)
    rows.unshift([
      `export NL_DATA_DIR=${shellWord(root)}`,
      "use this cluster in the commands below",
    ]);
  if (isOpen(cluster)) rows.push([`${nl} cluster add USER@HOST`, "add a machine over SSH"]);
  else if (cluster.nodes.length > 1) {
    rows.push([`${nl} node kill ${up.leaderId}`, "kill the leader, watch another take over"]);
  }
  rows.push([`${nl} down`, "stop the cluster and keep its data"]);
  const fitting = rows
    .map(([words]) => words.length)
    .filter((length) => length <= COMMAND_COLUMNS_MAX);
  const width = Math.max(30, ...fitting);
  return rows.map(([words, what]) => {
    const command = words.length > width ? `${words}\n  ${" ".repeat(width)}` : words.padEnd(width);
    return `  ${command}   ${what}`;
  });
}
