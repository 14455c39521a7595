import { checkSettings } from "../../engine/node/open-node.ts";
import {
  type Examination,
  examineNode,
  type FileFinding,
  type Verdict,
} from "../../engine/offline/examine-node.ts";
import { openStoppedNode } from "../../engine/offline/stopped-node.ts";
import { type Args, switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import { EXIT_FAILED } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import { givenAddresses } from "../connection/connect.ts";
import { NODE_DIR_ARG } from "../nodes/machine-nodes.ts";
import { startHint } from "../nodes/node-setup.ts";
import { type Printing, printRows } from "../print/print.ts";
import {
  hasHealthyMajority,
  memberNames,
  queryMembers,
  requireNoLeaderAt,
  stoppedNodeDirectory,
} from "./stopped-node.ts";

const FLAGS = {
  dir: NODE_DIR_ARG,
  "dry-run": switchFlag("Check the data without changing it"),
};

type ClusterRepairArgs = Args<typeof FLAGS>;

export const clusterRepair = command({
  name: "repair",
  summary: "Check a stopped node's data and repair it where possible",
  operation: "local",
  examples: ["nl cluster repair --dir /var/lib/nl/n1 --dry-run"],
  args: FLAGS,
  run: runRepair,
});

async function runRepair(args: ClusterRepairArgs, world: World): Promise<number> {
  const directory = stoppedNodeDirectory({ args, world });
  const settings = await checkSettings(directory);
  const found = examineNode(directory);
  const rows = [...found.files, ...settings];
  printRows(rows, printing, { args, world });
  const isUsable = settings.every(({ state }) => state === "whole");
  if (found.verdict === "starts-damaged" && isUsable && !args["dry-run"]) {
    await requireNoLeaderAt(directory, givenAddresses(args, world));
    await repair(directory, found, world);
  }
  world.err(`${isUsable ? CONCLUSIONS[found.verdict] : "the node cannot start: see above"}\n`);
  if (!isUsable || !STARTING.includes(found.verdict)) return EXIT_FAILED;
  world.err(`next: ${asTyped(startHint(directory, { args, world }), world.env)}\n`);
  return 0;
}

const STARTING: readonly Verdict[] = ["starts-whole", "starts-damaged"];

const CONCLUSIONS: Readonly<Record<Verdict, string>> = {
  "starts-whole": "the data is intact: start the node",
  "starts-damaged":
    "start the node: it will not vote until a leader has restored its data. If no leader can " +
    "be elected (a single node, or a majority is damaged): nl cluster recover --dir DIR",
  "needs-later-nl":
    "the data is intact but needs a newer version of nl: start the node with that version",
  refuses:
    "the node cannot start and its data is unusable: keep the directory, remove the node from " +
    "the cluster and join a new one; for a single-node cluster: nl snapshot restore",
};

/** Does what starting the node would do: truncates corrupt data and records the damage. */
async function repair(directory: string, found: Examination, world: World): Promise<void> {
  const { node } = found;
  if (node === null) return;
  const answers = await queryMembers(directory, node.others);
  if (hasHealthyMajority(answers)) {
    const there = memberNames(answers.filter(({ reported }) => reported !== null));
    throw nlFailure(
      "refused",
      `a healthy majority is responding: ${there}; nothing was changed`,
      "start this node (nl node start): the leader has the authoritative data and will repair it",
    );
  }
  const opened = openStoppedNode(directory, node.self);
  const closed = opened.ok ? opened.value.log.close() : opened;
  if (!closed.ok) {
    throw nlFailure("refused", closed.error.detail, "do not delete the directory");
  }
  world.err(`kept everything up to entry ${node.lastIndex}; the truncated data was not deleted\n`);
}

const printing: Printing<FileFinding> = {
  columns: [
    { title: "FILE", value: ({ file }) => file },
    { title: "STATE", value: ({ state }) => state },
    { title: "DETAIL", value: ({ detail }) => detail },
  ],
  name: ({ file }) => file,
};
