import type { Node } from "../../engine/client/client.ts";
import { orFail } from "../cli/nl-failure.ts";
import { withClient } from "../connection/with-client.ts";
import { PARTITION } from "./job-environment.ts";
import { type FormatColumn, formatRows, parseFormat } from "./percent-format.ts";
import type { SlurmRun } from "./run-slurm-command.ts";
import { declareOptions, SlurmOptions, unsupported } from "./slurm-options.ts";

/** Nodes that share a line. */
type Group = readonly [Node, ...Node[]];

const OPTIONS = declareOptions("all:a Node:N noheader:h", "format:o partition:p");

const DEFAULT_FORMAT = "%9P %.5a %.10l %.6D %.6t %N";
const NODE_FORMAT = "%9N %.6D %.9P %6t";

const COLUMNS: Readonly<Record<string, FormatColumn<Group>>> = {
  P: ["PARTITION", () => `${PARTITION}*`],
  R: ["PARTITION", () => PARTITION],
  a: ["AVAIL", () => "up"],
  l: ["TIMELIMIT", () => "infinite"],
  D: ["NODES", (nodes) => `${nodes.length}`],
  t: ["STATE", ([node]) => stateOf(node)[0]],
  T: ["STATE", ([node]) => stateOf(node)[1]],
  N: ["NODELIST", (nodes) => nodes.map(({ id }) => id).join()],
  n: ["HOSTNAMES", ([{ id }]) => id],
  c: ["CPUS", ([{ cpuMillis }]) => `${Math.floor(cpuMillis / 1_000)}`],
  m: ["MEMORY", ([{ memoryBytes }]) => `${Math.floor(memoryBytes / 2 ** 20)}`],
};

/** Lists the nodes that run jobs, as the one partition. */
export const sinfo: SlurmRun = async (words, context) => {
  const options = new SlurmOptions(words, { options: OPTIONS });
  if (options.operands.length > 0) throw unsupported(`the argument ${options.operands[0]}`);
  const format = options.last("format") ?? (options.has("Node") ? NODE_FORMAT : DEFAULT_FORMAT);
  const columns = parseFormat(format, COLUMNS);
  const isSelected = !options.has("partition") || options.list("partition").includes(PARTITION);
  const { nodes } = await withClient(context, async (client) => orFail(await client.listNodes()));
  const workers = nodes.filter(({ roles }) => isSelected && roles.includes("worker"));
  // Nodes share a line if they differ only in the list of names.
  const distinct = parseFormat(
    options.has("Node") ? "%n" : format.replace(/%[.\d]*N/g, ""),
    COLUMNS,
  );
  const groups = Map.groupBy(workers, (node) => formatRows(distinct, [[node]], false));
  const rows = [...groups.values()] as [Node, ...Node[]][];
  context.world.out(formatRows(columns, rows, !options.has("noheader")));
  return 0;
};

function stateOf(node: Node): readonly [code: string, name: string] {
  const isBusy = node.running + node.assigned > 0;
  if (node.liveness === "lost") return ["down", "down"];
  if (node.drain !== undefined) return isBusy ? ["drng", "draining"] : ["drain", "drained"];
  return isBusy ? ["mix", "mixed"] : ["idle", "idle"];
}
