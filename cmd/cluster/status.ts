import type { ClusterStatus, Node } from "../../engine/client/client.ts";
import { formatDuration } from "../../engine/lib/time/format-duration.ts";
import type { Losses } from "../../engine/model/node/losses.ts";
import { statusOf, takesJobs } from "../../engine/model/node/node-status.ts";
import { withoutHints } from "../../engine/model/node/node-warnings.ts";
import { withoutPersonal } from "../../engine/model/node/personal-node.ts";
import { pauseText } from "../../engine/model/notes/pause-text.ts";
import { approvalsText } from "../../engine/ui/view/attention.ts";
import { type JobCounts, totalJobCount, wholeJobs } from "../../engine/ui/view/job-counts.ts";
import { survivalText } from "../../engine/ui/view/loss-text.ts";
import { NODE_NOTES_MAX, nodeNotes } from "../../engine/ui/view/node-notes.ts";
import { nodeNames, statusCounts } from "../../engine/ui/view/node-order.ts";
import { isSingleServer, quorumOf } from "../../engine/ui/view/peer-rows.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { asTyped, programName } from "../cli/program-name.ts";
import { EXIT_FAILED } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import { addressesNamed, memberCache } from "../connection/connect.ts";
import { saveMembers } from "../connection/known-members.ts";
import { nodesUp } from "../connection/nodes-up.ts";
import { usingClient } from "../connection/with-client.ts";
import { crontabNotes } from "../crontab/open-reports.ts";
import { localNodes } from "../data-root/cluster-file.ts";
import { dataRoot, forPeople } from "../data-root/data-root.ts";
import { agentPid } from "../data-root/node-process.ts";
import { isNamed } from "../jobs/select/selection.ts";
import { printStatusWord } from "../jobs/status-word.ts";
import { isForPeople, outputFormat, printRecord } from "../print/print.ts";
import { DATE_ARGS } from "../schedules/named-run.ts";
import { bootFields } from "../up/at-boot/boot-state.ts";
import { localNodeIds, restartHint } from "../up/restart-hint.ts";
import { problemNotes } from "./problem-notes.ts";
import { lossNotes, readLosses } from "./report-losses.ts";

export const status = command({
  name: "status",
  summary:
    "Show a summary of the cluster, or the status of a job or run: running, success or failed",
  operation: "Cluster.GetStatus",
  examples: ["nl status", "nl status -o json", "nl status 01j9xk5a", "nl status nightly"],
  args: DATE_ARGS,
  positionals: { name: "ID", min: 0, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    if (isNamed(args)) return printStatusWord(client, { args, world });
    const format = outputFormat(args);
    const [answer, listed] = await Promise.all([client.getStatus(), client.probeNodes()]);
    const found = orFail(answer);
    saveMembers(memberCache(args, world), found);
    const all = listed.ok ? listed.value.nodes : [];
    const nodes = withoutPersonal(all);
    const isProbed = listed.ok && listed.value.probed === true;
    const here = localNodeIds(args, world);
    const isLocal = !addressesNamed(args, world);
    const root = dataRoot(args.data, world.env);
    const ended = isLocal ? endedNodes(root) : [];
    const { up, down } = nodesUp({ found, nodes, ended, here, isProbed });
    const isHealthy = found.leaderId !== "" && down.length === 0;
    const where = isLocal ? ([["data", forPeople(root, world.env)]] as const) : [];
    const losses = isForPeople(format) ? await readLosses(client, found) : null;
    if (isForPeople(format)) {
      const problems = await problemNotes(client, found, world);
      // A node that is down gets the command that starts it instead.
      const others = nodes.filter(({ id }) => !down.includes(id));
      const notes = [
        ...capacityNotes(nodes, down),
        ...nodeNotes(others, world.now()),
        ...lossNotes(losses, world),
        ...crontabNotes(world),
      ];
      printNotes({ found, nodes, down, notes, here, world });
      world.err(problems.map((note) => `${note}\n`).join(""));
    }
    printRecord(
      {
        fields: [
          ...statusFields(
            found,
            listed.ok ? up : `${up}; worker nodes are unknown`,
            format === "wide",
          ),
          ...personalFields(all),
          ...survivalFields(losses),
          ...(found.pause ? [["state", pauseText(found.pause, world.now())] as const] : []),
          ...storeFields(found, world.now()),
          ...where,
          ...bootFields({ args, world }),
        ],
        data: found,
        name: found.clusterName,
      },
      { args, world },
    );
    if (isForPeople(format)) printNextStep({ found, down, here, world });
    return isHealthy ? 0 : EXIT_FAILED;
  }),
});

/** Empty if some node accepts jobs, or if the nodes are unknown. */
function capacityNotes(nodes: readonly Node[], down: readonly string[]): readonly string[] {
  const statuses = nodes.map((node) => (down.includes(node.id) ? "down" : statusOf(node).status));
  if (statuses.length === 0 || statuses.some(takesJobs)) return [];
  return [`no node can run a job: ${statusCounts(statuses)}`];
}

/** Local nodes' processes can be checked directly; the leader detects an exit slightly later. */
function endedNodes(root: string): readonly string[] {
  return localNodes(root)
    .filter(({ id }) => agentPid(root, id) === null)
    .map(({ id }) => id);
}

type More = {
  readonly found: ClusterStatus;
  readonly nodes: readonly Node[];
  readonly down: readonly string[];
  readonly notes: readonly string[];
  /** Nodes that can be started from this machine. */
  readonly here: readonly string[];
  readonly world: World;
};

function printNotes({ found, nodes, down, notes, here, world }: More): void {
  const nl = programName(world.env);
  const downNotes =
    down.length > NODE_NOTES_MAX
      ? [`${nodeNames(down)} are down: ${nl} node ls lists them first`]
      : down.map((id) => `${id} is down: ${asTyped(restartHint(id, here), world.env)}`);
  const quorum = quorumOf(found, nodes);
  const approvals = approvalsText(found);
  const worstFirst = [
    ...(found.leaderId === "" ? ["no leader: reads with --stale work, writes wait"] : []),
    ...downNotes,
    ...(quorum.isAtRisk && found.leaderId !== "" ? [quorum.text] : []),
    ...withoutHints(found.warnings).map((warning) => `${found.nodeId}: ${warning}`),
    ...notes,
    ...(approvals === "" ? [] : [`${approvals}: ${nl} ps --state pending`]),
  ];
  for (const note of worstFirst) world.err(`! ${note}\n`);
}

function printNextStep({ found, down, here, world }: Omit<More, "nodes" | "notes">): void {
  const nl = programName(world.env);
  const isUnused = found.counts === undefined || totalJobCount(found.counts) === 0;
  if (down.some((id) => here.includes(id))) world.err(`next: ${nl} up starts the stopped nodes\n`);
  else if (isUnused) world.err(`next: ${nl} run -- echo hello; ${nl} top\n`);
}

function statusFields(found: ClusterStatus, up: string, isWide: boolean) {
  const isBrief = isSingleServer(found) && !isWide;
  const ofRaft = (label: string, value: string) => (isBrief ? [] : [[label, value] as const]);
  return [
    ["cluster", found.clusterName],
    ...ofRaft("leader", found.leaderId === "" ? "none" : `${found.leaderId}, term ${found.term}`),
    ["nodes", up],
    ...ofRaft("log", `commit ${found.commitIndex}, applied ${found.appliedIndex}`),
    ["jobs", formatJobCounts(wholeJobs(found), found.skippedJobs)],
    ...elementFields(found),
    [isBrief ? "server" : "asked", `${found.nodeId}, up ${formatDuration(found.uptimeMillis)}`],
  ] as const;
}

function personalFields(nodes: readonly Node[]): (readonly [string, string])[] {
  const statuses = nodes.filter(({ owner }) => owner).map((node) => statusOf(node).status);
  return statuses.length === 0 ? [] : [["personal", statusCounts(statuses)]];
}

function survivalFields(losses: Losses | null): (readonly [string, string])[] {
  const text = losses === null ? "" : survivalText(losses);
  return text === "" ? [] : [["survives", `${text} (nl doctor)`]];
}

function storeFields({ objectStore }: ClusterStatus, now: number): (readonly [string, string])[] {
  if (objectStore === undefined) return [];
  const { location, available, backupAt } = objectStore;
  return [
    ["store", available ? location : `${location} (unavailable)`.trimStart()],
    ["backup", backupAt === 0 ? "none" : `${formatDuration(Math.max(0, now - backupAt))} ago`],
  ];
}

/** An array counts as one job; its elements are reported separately. */
const elementFields = ({
  elements,
  skippedElements,
}: ClusterStatus): readonly (readonly [string, string])[] =>
  elements === undefined || totalJobCount(elements) === 0
    ? []
    : [["elements", formatJobCounts(elements, skippedElements)]];

/** A skipped job has the state `cancelled`, but lists show it as skipped. */
function formatJobCounts(counts: JobCounts | null, skipped = 0): string {
  if (counts === null) return "unknown";
  const waiting = counts.pending + counts.assigned;
  const { running, completed, failed, cancelled } = counts;
  const text = `${running} running, ${waiting} waiting, ${completed} completed, ${failed} failed, ${cancelled - skipped} cancelled`;
  return skipped === 0 ? text : `${text}, ${skipped} skipped`;
}
