import { dirname, join } from "node:path";
import type { NodeId, UnixMillis } from "../../engine/model/ids.ts";
import { bunRandom } from "../../engine/node/bun-platform.ts";
import { newStoreId } from "../../engine/node/create-cluster.ts";
import { checkSettings, directoryOwner } from "../../engine/node/open-node.ts";
import { type ExaminedNode, examineNode, type Verdict } from "../../engine/offline/examine-node.ts";
import { mergeStores } from "../../engine/offline/merge-stores.ts";
import { type Recovered, recoverNode } from "../../engine/offline/recover-node.ts";
import { openStoppedNode } from "../../engine/offline/stopped-node.ts";
import { readSuperseded } from "../../engine/storage/small-files/recovery-files.ts";
import { counted } from "../../engine/ui/view/format.ts";
import type { Args } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { type NlFailure, nlFailure } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import { EXIT_FAILED } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import { givenAddresses } from "../connection/connect.ts";
import { isJoined, NODE_DIR_ARG } from "../nodes/machine-nodes.ts";
import { startHint } from "../nodes/node-setup.ts";
import { forgetNodesIn } from "../up/forget-local-node.ts";
import {
  hasHealthyMajority,
  memberNames,
  queryMembers,
  requireNoLeaderAt,
  stoppedNodeDirectory,
} from "./stopped-node.ts";

export const clusterRecover = command({
  name: "recover",
  summary: "Recover from one node after permanent loss of quorum (last resort)",
  operation: "local",
  examples: ["nl cluster recover", "nl cluster recover --dir /var/lib/nl/n1"],
  args: { dir: NODE_DIR_ARG },
  run: runRecover,
});

async function runRecover(args: Args, world: World): Promise<number> {
  const directory = stoppedNodeDirectory({ args, world });
  const { node, verdict } = await examined(directory);
  await requireAlone(directory, node);
  await requireNoLeaderAt(directory, givenAddresses(args, world));
  requireMajorityLost(directory, node, verdict);
  world.err(consequences(node, verdict));
  if (!(await isConfirmed(args, world, node.self.nodeId))) {
    world.err("nothing was changed\n");
    return EXIT_FAILED;
  }
  const { term, firstIndex, lastIndex } = recover(directory, node);
  if (!isJoined(directory)) await retireSiblings(directory, node, world);
  const start = asTyped(startHint(directory, { args, world }), world.env);
  world.err(
    `${node.self.nodeId} is now the only voter, from term ${term}; the change is in log ` +
      `entries ${firstIndex} to ${lastIndex}\nstart it, then join new nodes: ${start}\n`,
  );
  return 0;
}

/**
 * The other nodes of `nl up` are excluded too, and would wait for a leader for ever. Copies count by
 * machine, so they have job data that the recovered node lacks.
 */
async function retireSiblings(directory: string, node: ExaminedNode, world: World): Promise<void> {
  const root = dirname(directory);
  const excluded = node.others.map(({ nodeId }) => nodeId);
  for (const nodeId of await forgetNodesIn(root, excluded, world)) {
    const sibling = join(root, nodeId);
    world.err(`${nodeId} no longer starts on this machine; copying its job data\n`);
    await mergeStores(sibling, directory).catch((error: unknown) =>
      world.err(`warning: some job data is only in ${sibling}: ${error}\n`),
    );
  }
}

async function examined(
  directory: string,
): Promise<{ readonly node: ExaminedNode; readonly verdict: Verdict }> {
  const wrong = (await checkSettings(directory)).find(({ state }) => state !== "whole");
  const { node, verdict, files } = examineNode(directory);
  const detail = wrong?.detail ?? files[0]?.detail ?? "";
  if (wrong === undefined && node !== null) return { node, verdict };
  throw nlFailure(
    "refused",
    `${detail}; nothing was changed`,
    "recover another node of this cluster; to check all files: nl cluster repair --dry-run " +
      "--dir DIR",
  );
}

/** A running voter may have newer data than this node, and would continue without it. */
async function requireAlone(directory: string, node: ExaminedNode): Promise<void> {
  const answers = await queryMembers(directory, node.others);
  const there = answers.filter(({ isRunning, isVoter }) => isRunning && isVoter);
  if (hasHealthyMajority(answers)) {
    throw rejection(
      `a healthy majority is responding: ${memberNames(there)}`,
      "start this node (nl node start) and the leader will repair it, or remove it and join a new one",
    );
  }
  if (there.length === 0) return;
  throw rejection(
    `still running: ${memberNames(there)}`,
    "start this node too (nl node start): together they may form a majority. Otherwise stop them all (nl node stop) and " +
      "recover the node whose log ends in the highest term (on a tie, the longest log): nl " +
      "cluster repair --dry-run --dir DIR",
  );
}

/**
 * The nodes of `nl up` are in sibling directories and start together, so a majority of intact ones
 * would continue as a second cluster. An intact node is also a better source than a damaged one.
 */
function requireMajorityLost(directory: string, node: ExaminedNode, verdict: Verdict): void {
  const voters = node.others.filter(({ isVoter }) => isVoter);
  const here = voters.filter(({ nodeId }) => hasIntactSibling(directory, nodeId));
  const isWhole = verdict === "starts-whole";
  const isMajority = (here.length + (isWhole ? 1 : 0)) * 2 > voters.length + 1;
  if (here.length === 0 || (isWhole && !isMajority)) return;
  throw rejection(
    `intact data of ${memberNames(here)} is on this machine`,
    `${isMajority ? "start all of them: nl up" : "recover that node"}. If that data must not ` +
      "be used, move it away first",
  );
}

function hasIntactSibling(directory: string, nodeId: NodeId): boolean {
  const sibling = join(dirname(directory), nodeId);
  const [own, other] = [directoryOwner(directory), directoryOwner(sibling)];
  if (!own.ok || !other.ok || own.value.clusterId !== other.value.clusterId) return false;
  // A server that has yielded to a successor does not start.
  if (other.value.nodeId !== nodeId || readSuperseded(sibling) !== null) return false;
  return examineNode(sibling).verdict === "starts-whole";
}

const rejection = (what: string, hint: string): NlFailure =>
  nlFailure("refused", `${what}; nothing was changed`, hint);

function consequences(node: ExaminedNode, verdict: Verdict): string {
  const { self, others, lastIndex, lastTerm, commitIndex, jobCount } = node;
  const unsure = lastIndex - commitIndex;
  return [
    `${self.nodeId} would continue alone with its log up to entry ${lastIndex} of term ` +
      `${lastTerm}: ${counted(jobCount, "job")}`,
    verdict === "starts-damaged"
      ? "its log is damaged: acknowledged writes that are missing from it will be lost permanently"
      : "acknowledged writes that this node has not received will be lost permanently",
    `${unsure} entries not known to be committed would be treated as committed`,
    others.length === 0
      ? "no other members are recorded"
      : "the other members would be excluded. If they still run, or cannot reach this node, they " +
        "form a second cluster with the same name and the same jobs; join them as new nodes: " +
        memberNames(others),
    "",
  ].join("\n");
}

async function isConfirmed(args: Args, world: World, nodeId: string): Promise<boolean> {
  if (args.yes) return true;
  if (!world.inIsTerminal) {
    world.err("pass -y to confirm\n");
    return false;
  }
  world.err(`type ${nodeId} to confirm: `);
  for await (const line of world.inputLines()) return line.trim() === nodeId;
  return false;
}

function recover(directory: string, { self }: ExaminedNode): Recovered {
  const opened = openStoppedNode(directory, self);
  if (!opened.ok) throw rejection(opened.error.detail, "do not delete the directory");
  const storeId = newStoreId(bunRandom());
  const recovered = recoverNode(opened.value, Date.now() as UnixMillis, storeId);
  const closed = opened.value.log.close();
  if (!recovered.ok) throw rejection(recovered.error.detail, "do not delete the directory");
  if (!closed.ok) throw rejection(closed.error.detail, "do not delete the directory");
  return recovered.value;
}
