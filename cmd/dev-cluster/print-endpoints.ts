import { programName, shellWord } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import type { Up } from "./bring-up.ts";
import { addressOf, type LocalCluster } from "./cluster-file.ts";
import { forPeople } from "./data-root.ts";

type Printing = {
  readonly root: string;
  /** The directory was named on the command line: the next commands must find it as well. */
  readonly isNamed: boolean;
  readonly cluster: LocalCluster;
  readonly up: Up;
  readonly world: World;
};

/** Where the cluster is and what to try next: on stderr, as everything but a job's own output. */
export function printEndpoints(printing: Printing): void {
  const { root, cluster, up, world } = printing;
  const { nodes } = cluster;
  const ids = nodes.length === 1 ? nodes[0]?.id : `{${nodes.map(({ id }) => id).join(",")}}`;
  const without = up.missing.length === 0 ? "" : `, without ${up.missing.join(", ")}`;
  world.err(`
Cluster is up${without}.
  rpc    ${nodes.map(addressOf).join(" ")}${webLine(up)}
  logs   ${forPeople(root, world.env)}/${ids}/nl.log${settingsLine(cluster, world)}

Try
${tries(printing).join("\n")}
`);
}

const webLine = ({ webAddress }: Up): string =>
  webAddress === "" ? "" : `\n  web    ${webAddress}`;

/** Names alone: a value may be long. */
function settingsLine({ settings = {} }: LocalCluster, { env }: World): string {
  const names = Object.keys(settings);
  if (names.length === 0) return "";
  return `\n  set    ${names.join(" ")}, for all nodes (${names[0]}= ${programName(env)} up forgets it)`;
}

function tries({ root, isNamed, cluster, up, world }: Printing): readonly string[] {
  const nl = programName(world.env);
  const rows: [string, string][] = [
    [`${nl} run -- echo hello`, "run a job"],
    [`${nl} top`, "watch it live"],
  ];
  if (isNamed)
    rows.unshift([`export NL_DATA_DIR=${shellWord(root)}`, "where the commands below look"]);
  if (cluster.nodes.length > 1) {
    rows.push([`${nl} node kill ${up.leaderId}`, "kill the leader, watch another take over"]);
  }
  rows.push([`${nl} down`, `stop (data stays; ${nl} up resumes)`]);
  const width = Math.max(30, ...rows.map(([words]) => words.length));
  return rows.map(([words, what]) => `  ${words.padEnd(width)}   ${what}`);
}
