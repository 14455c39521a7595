import type { Node } from "../../engine/client/client.ts";
import { compareNaturally } from "../../engine/model/node/compare-naturally.ts";
import { hostNameOf } from "../../engine/model/node/node-labels.ts";
import { statusOf } from "../../engine/model/node/node-status.ts";
import { ownerName } from "../../engine/model/node/personal-node.ts";
import { nodeNotes } from "../../engine/ui/view/node-notes.ts";
import { problemsFirst } from "../../engine/ui/view/node-order.ts";
import { switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { usingClient } from "../connection/with-client.ts";
import { isForPeople, numeric, outputFormat, type Printing, printRows } from "../print/print.ts";

export const nodeLs = command({
  name: "ls",
  summary: "List nodes and their capacity, those with problems first",
  operation: "Nodes.ListNodes",
  examples: ["nl node ls", "nl node ls -o wide"],
  args: {
    stale: switchFlag("Read from the contacted node without a quorum; results may be stale"),
  },
  run: usingClient(async (client, { args, world }) => {
    const listing = args.stale ? client.probeNodes() : client.listNodes();
    const { nodes } = orFail(await listing);
    const isTable = isForPeople(outputFormat(args));
    // Programs get an order that does not change with the nodes' health.
    const sorted = isTable
      ? problemsFirst(nodes)
      : nodes.toSorted((a, b) => compareNaturally(a.id, b.id));
    printRows(sorted, printingFor(sorted), { args, world });
    if (isTable) {
      for (const note of nodeNotes(sorted, world.now())) world.err(`! ${note}\n`);
    }
  }),
});

/** Omits nl's built-in labels, which describe what jobs may use on the node. */
const formatLabels = ({ labels }: Node): string =>
  Object.entries(labels)
    .filter(([name]) => !name.startsWith("nl."))
    .map(([name, value]) => (value === "" ? name : `${name}=${value}`))
    .join(",");

const formatResources = ({ resources }: Node): string =>
  resources.map(({ name, used, amount }) => `${name}=${used}/${amount}`).join(",");

/** Has a column for owners, and one for GPUs and named resources, only if some node has any. */
function printingFor(nodes: readonly Node[]): Printing<Node> {
  const optional = [
    { title: "RESOURCES", value: formatResources },
    { title: "OWNER", value: ownerName },
  ].filter(({ value }) => nodes.some((node) => value(node) !== ""));
  const columns = [...nodePrinting.columns, ...optional];
  return { ...nodePrinting, columns };
}

const nodePrinting: Printing<Node> = {
  columns: [
    { title: "NODE", value: ({ id }) => id },
    { title: "STATUS", value: (node) => statusOf(node).status },
    numeric("JOBS", ({ running, assigned, slots }) => `${running + assigned}/${slots}`),
    {
      title: "ROLES",
      value: ({ roles, temporary }) => [...roles, ...(temporary ? ["temporary"] : [])].join(","),
    },
    { title: "DRIVERS", value: ({ drivers }) => drivers.join(",") },
    { title: "ADDRESS", value: ({ rpcAddress }) => rpcAddress },
    { title: "HOST", value: (node) => hostNameOf(node) || "-" },
    { ...numeric("CPU", ({ cpuMillis }) => (cpuMillis / 1000).toFixed(1)), isWide: true },
    {
      ...numeric("MEMORY", ({ memoryBytes }) => `${Math.round(memoryBytes / 2 ** 20)}Mi`),
      isWide: true,
    },
    {
      ...numeric("HEARD", ({ lastHeardMillis }) => `${(lastHeardMillis / 1000).toFixed(1)}s`),
      isWide: true,
    },
    { title: "LABELS", value: formatLabels, isWide: true },
    { title: "VERSION", value: ({ version }) => version, isWide: true },
  ],
  name: ({ id }) => id,
};
